/** En français, 0 et 1 sont au singulier. */
export const s = (count: number, one: string, many: string): string => (count < 2 ? one : many);
/** A formatted number with the words that agree with it: "1 entrée", "2 entrées". */
export const n = (written: string, one: string, many = `${one}s`): string => `${written} ${written === "0" || written === "1" ? one : many}`;

/** "la Chine", "l’Inde", "les États-Unis". */
export const place = (country: string): string => {
  if (/^(Cuba|Chypre|Malte|Singapour|Taïwan|Israël|Haïti|Monaco|Maurice|Madagascar|Djibouti|Oman|Bahreïn)/.test(country)) return country;
  if (/^(États|Pays|Émirats|Philippines|Maldives|Bahamas|Comores|Seychelles|Îles|Territoires)/.test(country)) return `les ${country}`;
  if (/^[AEIOUÉÎÀ]/.test(country)) return `l’${country}`;
  return /e$/.test(country) && !/^(Mexique|Cambodge|Mozambique|Zimbabwe|Belize|Suriname)$/.test(country) ? `la ${country}` : `le ${country}`;
};

/** "d’oracle", "de treasury"; of nobody by name "du tiers de confiance". */
export const from = (trustee: string): string => (trustee ? (/^[aeiouyhâéèêîôû]/i.test(trustee) ? `d’${trustee}` : `de ${trustee}`) : "du tiers de confiance");
