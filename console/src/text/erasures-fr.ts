import type { erasures as english } from "./erasures-en";

export const erasures: typeof english = {
  title: "Effacements dans l’application",
  none: "Aucun effacement n’a encore de résultat.",
  since: "Depuis le début du journal, selon le serveur.",
  outcomes: {
    checked: ["Vérifié", "Les lignes et les fichiers déclarés ont disparu, et une recherche dans la base n’a trouvé aucune trace."],
    "residue-found": [
      "Résidus trouvés",
      "Le compte a disparu, mais des contenus ou des données de la personne subsistent ailleurs dans l’application.",
    ],
    "partly-checked": ["Vérifié en partie", "Les lignes et les fichiers déclarés ont disparu, mais la recherche était incomplète."],
    "not-checked": ["Non vérifié", "L’avis a été confirmé sans vérification."],
    incomplete: ["Incomplet", "L’application a supprimé la personne, mais il reste des lignes ou des fichiers déclarés."],
    kept: ["Conservé à dessein", "Le compte a disparu. L’application conserve des lignes ou des fichiers, ou les a confiés à autrui."],
  },
  claim: "Un résultat est une déclaration de la partie dont la base est répliquée. Le tiers de confiance ne peut pas la vérifier.",
  unsearched:
    "La recherche porte sur la base de l’application : données telles que les adresses e-mail et, depuis Holdfast 0.7, noms d’utilisateur et identifiants. Elle ne couvre pas le texte libre, les données compressées ou hachées, les fichiers non déclarés (comme l’historique git), les fichiers internes de la base, les caches, les journaux, les CDN et les sauvegardes.",
  reported: (party, outcome, count) =>
    `${party} a déclaré le résultat « ${outcome} » pour ${count || "des"} ${count === "1" ? "effacement" : "effacements"}`,
  recreated: (party, count, collection) =>
    `${party} a réutilisé ${count === "1" ? "l’identifiant d’une personne effacée" : `les identifiants de ${count} personnes effacées`} dans « ${collection} »`,

  receipt: {
    title: "Votre reçu de suppression",
    erased: (time) => `Le tiers de confiance a supprimé vos fiches le ${time}.`,
    kept: "Certaines fiches ont fait l’objet d’une conservation légale, comme indiqué à ce moment-là.",
    remembered: (day) =>
      `Jusqu’au ${day}, le tiers de confiance garde une marque calculée à partir de votre identifiant, dans le seul but qu’une ancienne copie de vos données ne puisse pas vous rétablir.`,
    snapshotsEnd: (app, day) =>
      `Le dernier instantané de « ${app} » qui contient vos données prend fin au plus tard le ${day}. Une sauvegarde le garde jusqu’à son remplacement.`,
    snapshotsOpen: (app) => `Des instantanés de « ${app} » peuvent encore contenir vos données. La date de fin du dernier n’est pas encore connue.`,
    unnotified: "A reçu vos données et n’a pas été avisé de cette suppression. Demandez-lui de supprimer sa copie.",
    others: "Copies détenues par d’autres",
    looking: "Vérification de l’avancement …",
    app: (party) => `L’application (${party})`,
    waiting: "Pas encore terminé",
    byHand: "Quelqu’un doit y supprimer votre compte à la main. Le tiers de confiance en est informé, et la connexion peut rester possible d’ici là",
    due: (time) => `Sa confirmation est attendue pour le ${time}.`,
    overdue: (time) => `En retard : sa confirmation était attendue pour le ${time}.`,
    confirmed: "Déclare avoir supprimé sa copie",
    outcomes: {
      checked: "Déclare avoir supprimé vos données, et qu’une recherche n’en a pas trouvé d’autres",
      "residue-found": "Déclare avoir supprimé votre compte, mais certaines de vos données subsistent. Demandez-lui de les retirer",
      "partly-checked": "Déclare avoir supprimé votre compte, mais n’a pas pu s’assurer que toutes vos données ont disparu",
      "not-checked": "A clos votre demande sans vérifier que vos données ont disparu",
      incomplete: "Pas encore terminé : il reste des fiches ou des fichiers vous concernant",
      kept: "Déclare avoir supprimé votre compte, mais conserve à dessein certains de vos contenus ou les a confiés à autrui",
    },
    claim: "Le tiers de confiance ne peut pas vérifier leurs déclarations.",
    none: "Le tiers de confiance n’a avisé aucune autre partie de cette suppression.",
    unlisted:
      "Une application ou un destinataire qui ne figure pas ici n’a pas été avisé, et peut encore détenir une copie. Demandez-lui de la supprimer.",
    ask: "À qui s’adresser pour les copies restantes",
    again: "Vérifier à nouveau",
    keep: "Gardez ce lien pour vérifier plus tard. Il fonctionne sans connexion : quiconque le détient peut voir cette liste. Il n’indique pas qui vous êtes.",
    save: "Enregistrer le lien",
    refusals: {
      "erasure.token.unknown": "Ce serveur ne reconnaît pas le reçu. Vérifiez que le lien est complet.",
      "erasure.token.restored":
        "Le serveur a été restauré depuis une sauvegarde antérieure, et ne peut plus confirmer cette suppression. Demandez à l’application ou au tiers de confiance de supprimer à nouveau vos données.",
    },
  },
};
