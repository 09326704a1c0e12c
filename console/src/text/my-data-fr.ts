import type { mySummary as english } from "./my-data-en";

export const mySummary: typeof english = {
  holder: (name, countries) => `${name} (${countries}) garde vos données comme tiers de confiance.`,
  appCopy: "L’application en garde sa propre copie.",
  possibleAppCopy: "L’application peut en garder sa propre copie.",
  actions: { download: "Télécharger", choices: "Choix", erase: "Supprimer" },
  showAll: "Afficher tous les détails",
  hideAll: "Masquer tous les détails",

  abroad: {
    verdicts: {
      yes: "Certaines de vos données sont parties à l’étranger",
      possible: "Vos données ont pu partir à l’étranger",
      unrecorded: "Aucun transfert de vos données à l’étranger n’est enregistré",
    },
    ways: {
      held: (countries) => `Le tiers de confiance relève lui-même de l’étranger : ${countries}.`,
      released: (countries) => `Destinataires à l’étranger : ${countries}.`,
      staff: (countries) => `Le personnel de l’application a pu voir vos données depuis : ${countries}.`,
      reachable: (countries) => `Un accès non enregistré est ou était possible depuis : ${countries}.`,
      lost: (countries) => `Des remises absentes de cette page ont pu partir vers : ${countries}.`,
      statistics: (countries) => `Des statistiques collectives peuvent partir vers : ${countries}.`,
      facts: (countries) => `Certains faits, comme l’existence de vos données, sont visibles depuis : ${countries}.`,
    },
    links: "Des liens vers vos fichiers ont pu être ouverts dans tout pays.",
    administrators: (lastDay) =>
      `${lastDay ? `Jusqu’au ${lastDay}, les administrateurs de l’application pouvaient` : "Les administrateurs de l’application peuvent"} lire vos données depuis tout pays, sans trace.`,
    unticketed: "Un administrateur sans autorisation a pu voir vos données depuis tout pays.",
    pages: "Les pages de l’application peuvent ou pouvaient envoyer des données vers tout pays.",
    externalLinks:
      "Les pages de l’application peuvent ou pouvaient ouvrir des sites de tout pays, même sans clic, et leur transmettre des données dans le lien. Rien ne l’enregistre.",
    restored: (day) => `Le service a été restauré depuis une sauvegarde le ${day}. Des remises antérieures peuvent donc manquer ici.`,
    app: "Cela ne couvre pas la copie de l’application.",
    explain: "Ce que cela signifie",
    meaning: (home) => `Une partie relève de l’étranger si elle est établie, contrôlée ou consultée hors de la région d’origine (${home}).`,
    limits:
      "Le tiers de confiance enregistre chaque remise de vos données. Il ne voit pas ce qu’un destinataire en fait ensuite. Les statistiques, les sauvegardes et le trafic de l’application ne sont pas enregistrés pour chaque personne.",
    publicLog: "Le journal public est lisible dans tout pays. Il ne montre ni votre nom ni vos fiches.",
  },

  recipient: {
    requests: "accès à vos données",
    details: "Ce qu’il a reçu",
    releases: "Remises et preuves",
    how: "Détails",
    covered: "Il a reçu ces données, si elles étaient alors enregistrées :",
    everything: "Il a eu accès à toutes vos données.",
    computed: "Il a reçu des résultats qu’un programme approuvé a calculés à partir de vos données.",
    forms: { clear: "en entier", token: "sous forme d’un code qui remplace la valeur" },
    storedWhen: (collections) => `quand vos fiches ont été enregistrées (${collections})`,
    facts: {
      "subject ids": "votre identifiant",
      "a person's status and choices": "vos choix et si vos données sont en pause",
      "the times of a person's activity": "les moments de votre activité",
    },
  },

  kinds: {
    more: "Autres types de données",
    withheld: "non communiqué",
    technical: "Noms et catégories dans l’accord",
  },

  choices: {
    states: {
      objected: "Refusé",
      consented: "Accepté",
      off: "Accord requis",
      partly: "Permis en partie",
      on: "Permis",
      required: "Nécessaire",
      paused: "En pause",
    },
    whilePaused: "Vos données sont en pause ; elles ne sont donc pas remises dans ce but.",
    own: (parties) => `Même si vous vous y opposez, ${parties} peut vous montrer vos propres données.`,
    statistics: "Cela comprend des statistiques sur de nombreuses personnes. Celles déjà calculées ne changent pas.",
    models: "Cela comprend le calcul d’un modèle à partir des données de nombreuses personnes. Les modèles déjà calculés ne changent pas.",
  },

  more: "En savoir plus",
  appDatabase: "La copie de l’application",
};
