import type * as english from "./waivers-en";

export const waivers: typeof english.waivers = {
  title: "Protections auxquelles les parties ont renoncé",
  reason: (reason) => `Leur motif : « ${reason} »`,
  means: {
    auditors: () => "N’importe qui peut relier, par un pseudonyme, les entrées d’une même personne dans le journal public.",
    staff: (name) =>
      `Les administrateurs de ${name ? `« ${name} »` : "l’application"} peuvent lire les données de tous, sans ticket et depuis n’importe quel pays.`,
    isolated: (name) => `${name ? `« ${name} »` : "L’application"} peut laisser d’autres sites lire ses pages dans le navigateur d’un visiteur.`,
    "erase-within": (name) =>
      `Le destinataire ${name ? `du flux « ${name} »` : "d’un flux sans délai d’effacement"} n’est pas avisé quand une personne est effacée.`,
    "newest-rules": (name) => `${name ? `Le jeu de règles « ${name} »` : "Un jeu de règles"} s’applique sans ses corrections ultérieures.`,
    rehearsal: (name) =>
      `Une nouvelle version de ${name ? `« ${name} »` : "l’application"} s’exécute sur les données réelles sans répétition sur une copie.`,
  },
};

export const preview: typeof english.preview = {
  title: "Ce que vous accepteriez",
  stored: "Ce qui est conservé",
  recipients: "Qui reçoit quoi",
  abroad: "Ce qui part à l’étranger",
  destroyed: "Ce que son adoption détruit",
  waivers: "Protections auxquelles elle renonce",
  nothing: "Cette version n’en prévoit pas.",
};
