import type * as english from "./custody-en";

export const custody: typeof english.custody = {
  title: "Qui garde les données",
  trustees: "Tiers de confiance, du premier au dernier",
  former: "Ancien tiers de confiance",
  present: "Tiers de confiance actuel",
  coming: "Transfert en cours",
  since: (time) => `Depuis le ${time}`,
  between: (start, end) => `Du ${start} au ${end}`,
  byHandover: "A pris la suite par un transfert planifié.",
  withoutHandover: "A pris la suite sans transfert par son prédécesseur.",
  seeVersion: "Voir ce que les parties ont signé",
  newKey: (time) => `Le journal a reçu une nouvelle clé de signature le ${time}.`,
  copying: "Il peut copier toutes les données et les clés. Le tiers de confiance actuel assure encore le service.",
  stopped: "Le service est arrêté ici, pour que le successeur prenne la suite.",
  address: "Nouvelle adresse :",
  keptCopy: "Le journal ne peut pas montrer si un ancien tiers de confiance a gardé une copie des données.",
  keyholders: "Qui peut ouvrir une sauvegarde",
  escrow: (threshold) =>
    `Les dépositaires gardent des sauvegardes chiffrées, en cas de défaillance du tiers de confiance. Chacun détient une part de la clé. À ${threshold}, ils peuvent lire toutes les données d’une sauvegarde, sans trace dans le journal.`,
  keyholder: "Dépositaire",
  shareSince: "Dépositaire depuis le",
  copy: "Sa sauvegarde",
  age: (span) => `Date de ${span}`,
  fresh: "Date de moins d’une minute",
  noCopy: "Pas encore de sauvegarde",
  needsNoCopy: "Inutile, car il garde les données",
  overdue: "En retard :",
  maxAge: (span) =>
    `Une sauvegarde est en retard après ${span}. Elle n’a pas les données récentes et contient encore les personnes effacées depuis : demandez à son dépositaire de la renouveler. Les dates reposent sur la parole des dépositaires.`,
  signIn:
    "Une fois connectés, l’autorité et le tiers de confiance voient aussi l’âge de chaque sauvegarde et instantané, les transferts, les exercices de reprise et toutes les pertes d’entrées déclarées.",
  matrix: (threshold, holders) =>
    `Le tableau omet les sauvegardes : parmi ${holders}, il suffit d’être ${threshold} pour en ouvrir une et lire toutes ses données.`,
  signers: "Qui peut remplacer le tiers de confiance",
  signersText:
    "La signature du tiers de confiance n’est pas requise. Leur version peut aussi changer la clé du journal, les témoins et les dépositaires, et déclarer des entrées perdues.",
  keyChanged: "Le journal a une nouvelle clé de signature, approuvée par les parties requises.",
  gap: {
    title: (count) => `Jusqu’à ${count} ${count === "1" ? "entrée perdue" : "entrées perdues"} dans le journal`,
    declared: (time) => `Les parties l’ont déclaré le ${time}.`,
    effect:
      "Les chiffres de la période précédente peuvent être trop bas, et des effacements ou des limitations de cette période peuvent avoir été annulés.",
    seen: "Des entrées que ce navigateur avait vues sont perdues. Les parties requises ont signé une déclaration de cette perte.",
  },
  history: {
    title: "Qui d’autre a eu accès à toutes les données",
    abandoned: "A pu copier toutes les données et les clés pour un transfert abandonné",
    rehearser: "Autorisé à ouvrir une sauvegarde de toutes les données, pour un exercice de reprise",
    passed: (time) => `A déclaré le ${time} que l’exercice a réussi.`,
    failed: (time) => `A déclaré le ${time} que l’exercice a échoué.`,
    noResult: "Aucun résultat n’a été déclaré.",
    claim: "Le journal ne peut pas montrer si l’un d’eux a gardé une copie. Une suppression ne repose que sur sa parole.",
  },
  snapshots: {
    title: "Instantanés",
    heads: ["Service", "Dernier instantané réussi", "Dernier échec", "Dernière restauration", "Dernier test"],
    passed: "Réussi :",
    failed: "Échec :",
    untested: (parts) => `Hors test : ${parts}`,
    parts: { vault: "le coffre", destinations: "les destinations", mirror: "le miroir", ports: "les ports" },
    expired: "Expiré :",
    terms: (every, keep) => `Pris à intervalles de ${every}. Les personnes effacées y restent pendant ${keep}.`,
    readers: "Toute personne capable de déchiffrer une sauvegarde peut lire toutes les données du service.",
    off: "Aucun. Les données propres au service ne sont ni sauvegardées, ni transmises à un successeur.",
    volumes: "Sauvegarde et restauration des volumes",
    mine: (workload, keep) =>
      `Après un effacement, vos données restent jusqu’à ${keep} dans les instantanés de « ${workload} », et dans leurs sauvegardes jusqu’à leur remplacement.`,
  },
  says: {
    allowed: (party, signers) => `${party} peut ouvrir une sauvegarde pour un exercice de reprise, sur ordre de ${signers}`,
    passed: (party) => `${party} déclare que son exercice de reprise a réussi, et que les données sont supprimées`,
    failed: (party) => `${party} déclare que son exercice de reprise a échoué, et que les données sont supprimées`,
    settled: (party) => `${party} a statué sur les demandes qu’une reprise n’a pu attribuer à personne`,
    saved: (workload) => `Un instantané de « ${workload} » a été enregistré`,
    final: (workload) => `Le dernier instantané de « ${workload} » a été enregistré pour un transfert`,
    unsaved: (workload) => `Un instantané de « ${workload} » a échoué`,
    restored: (workload) => `« ${workload} » a été restauré depuis un instantané`,
    restoredMarked: (workload) => `« ${workload} » a été restauré depuis un instantané où des fichiers peuvent manquer`,
    testPassed: (workload) => `Un test de restauration de « ${workload} » a réussi`,
    testFailed: (workload) => `Un test de restauration de « ${workload} » a échoué`,
    fetched: (party) => `${party} a récupéré une sauvegarde chiffrée`,
    stored: (party) => `${party} a confirmé ne garder que sa dernière sauvegarde`,
    started: (party, to) => `${party} a autorisé son successeur, ${to}, à copier toutes les données et les clés`,
    stopped: (party, to, url) => `${party} a arrêté son service, qui passe à ${to}, à l’adresse ${url}`,
    gap: (loss, parties) => `${loss}, selon ${parties}`,
  },
  proposal: {
    save: "Enregistrer la version signée",
    takeover:
      "Cette version nomme un nouveau tiers de confiance : ce serveur ne peut donc pas l’adopter. Envoyez le fichier au successeur, qui l’adopte lors de la reprise.",
    offline:
      "Cette version change la clé du journal : un serveur en marche ne peut donc pas l’adopter. Envoyez le fichier au tiers de confiance, qui l’adopte une fois le serveur arrêté.",
  },
  mine: {
    title: "Qui peut ouvrir une sauvegarde de vos données",
    text: (holders, threshold) =>
      `Des sauvegardes chiffrées sont gardées en cas de défaillance du tiers de confiance. La clé est partagée entre ${holders}. À ${threshold}, ils peuvent lire vos données. Ce que vous supprimez reste dans chaque sauvegarde jusqu’à son remplacement.`,
  },
};
