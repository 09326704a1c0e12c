import type * as english from "./data-model-en";

const n = (written: string, one: string): string => `${written} ${written === "0" || written === "1" ? one : `${one}s`}`;

export const dataModel: typeof english.dataModel = {
  collection: "Collection",
  reason: "Motif indiqué",
  owner: "le titulaire de la fiche",
  quoted: (name) => `« ${name} »`,

  references: {
    title: "Fiches qui concernent plusieurs personnes",
    text: "Chaque fiche appartient à une personne, son titulaire. Ces champs en désignent une seconde. Celle-ci compte dans les limites, ses restrictions et ses choix s’appliquent, et la fiche figure dans son export.",
    field: "Champ qui désigne la personne",
    onErasure: "Quand cette personne est effacée",
    effects: {
      remove: "Toute la fiche est supprimée.",
      blank: "Ce champ est vidé. Le reste de la fiche demeure.",
      keep: "La fiche et ce champ restent sous la conservation légale de la collection. La fiche est supprimée quand celle-ci prend fin.",
    },
  },

  children: {
    title: "Fiches rattachées à une autre fiche",
    text: "Ces fiches sont supprimées avec leur fiche parente, sauf en cas de conservation légale. Une partie qui les écrit, les lit ou les compte peut savoir si la fiche parente existe.",
    parent: "Collection parente",
    field: "Champ qui désigne la fiche parente",
    owner: "Titulaire de la fiche parente",
    same: "La même personne",
    anybody: "Toute personne",
  },

  indexes: {
    title: "Recherches parmi plusieurs personnes",
    text: "Un index trouve les fiches de nombreuses personnes par une valeur, par exemple tous les commentaires d’une vidéo. Une requête renvoie des fiches, et chaque personne concernée est inscrite au journal. Un comptage renvoie un nombre exact, et il est inscrit sans les personnes comptées. Le tableau des données ci-dessus inclut ce que les deux révèlent.",
    index: "Index",
    finds: "Trouve",
    queries: "Qui peut l’interroger",
    counts: "Qui peut compter",
    all: "Toutes les fiches",
    by: (terms) => `Les fiches selon ${terms}`,
    words: (fields) => `les mots de ${fields}`,
    prefixes: (fields) => `le début des mots de ${fields}`,
    ranges: "Peut être limité à un intervalle de cette valeur",
    orders: { newest: "Les plus récentes d’abord", oldest: "Les plus anciennes d’abord", both: "Les plus récentes ou les plus anciennes d’abord" },
    sorted: { newest: "Par ordre décroissant", oldest: "Par ordre croissant", both: "Par ordre croissant ou décroissant" },
    unique: "Unique : un déposant apprend si une valeur est déjà prise",
    through: (flow) => `par « ${flow} »`,
    reveals: (fields) => `Révèle en clair : ${fields}`,
    ungranted: "Aucune partie",
    because: {
      query: (index) => `Le destinataire peut interroger l’index « ${index} ». Cela confirme la valeur cherchée et montre l’ordre des résultats.`,
      count: (index) =>
        `Le destinataire obtient des comptages exacts de l’index « ${index} ». En les comparant, il peut en déduire cette donnée pour une personne.`,
    },
    cell: { query: "par des requêtes", count: "par des comptages exacts" },
  },

  withheld: {
    title: "Données exclues des exports des personnes",
    text: "Les personnes ne voient ces champs ni dans leur export ni dans Mes données. Elles apprennent ce qui est exclu, et pourquoi. Les flux peuvent toujours transmettre ces champs.",
    fields: "Exclu",
    ownerId: "l’identifiant du titulaire",
    from: "Pour",
    everybody: "Toute personne concernée par la fiche",
    named: (field) => `la personne désignée dans « ${field} »`,
  },

  holds: {
    title: "Conservations légales",
    text: "Ces fiches sont conservées pour une durée limitée après l’effacement d’une personne, sous leur propre clé de chiffrement. Les flux ci-dessous peuvent les lire, y compris quand une personne a restreint l’usage de ses données. Holdfast ne vérifie pas que la base légale s’applique.",
    basis: "Base légale",
    duration: "Durée maximale",
    readers: "Qui peut lire les fiches conservées",
    days: (days) => n(days, "jour"),
    bases: {
      "freedom of expression": "Liberté d’expression et d’information, RGPD 17(3)(a)",
      "legal obligation": "Obligation légale, RGPD 17(3)(b)",
      "public health": "Santé publique, RGPD 17(3)(c)",
      "archiving or research": "Archives ou recherche, RGPD 17(3)(d)",
      "legal claims": "Droits en justice, RGPD 17(3)(e)",
    },
    because:
      "Ce flux lit aussi les fiches des personnes qui ont restreint l’usage de leurs données, et celles qu’une conservation légale garde après un effacement.",
  },

  entries: {
    queried: (to, index, flow) => `${to} a reçu une fiche sur une personne en interrogeant « ${index} » par « ${flow} »`,
    referenced: (to, field, flow) => `${to} a reçu par « ${flow} » des données d’un tiers qui désignent cette personne dans « ${field} »`,
    counted: (party, index, flow) => `${party} a reçu un comptage exact de « ${index} » par « ${flow} »`,
    empty: (party, index, flow) => `${party} a interrogé « ${index} » par « ${flow} » sans obtenir de fiche`,
    held: (collection, until) => `Après un effacement, une conservation légale garde des fiches de « ${collection} » jusqu’au ${until}`,
    reference: "Désignée dans",
    referenceText: "Le titulaire de la fiche a sa propre entrée, de même empreinte. C’est elle qui compte les fiches et les octets.",
    hold: "Conservation légale",
    holdText: "Ce pseudonyme désigne la conservation. Sa fin est inscrite au journal comme un effacement.",
    until: "Conservé jusqu’au",
    revealed: "Révélé par l’index",
  },

  report: {
    channels: {
      query: (flow) => `Résultats de requêtes par « ${flow} »`,
      "empty-query": (flow) => `Requêtes sans résultat par « ${flow} »`,
      file: (flow) => `Téléchargements de fichiers par « ${flow} »`,
      "file-link": (flow) => `Liens vers des fichiers, pour quiconque en détient un, par « ${flow} »`,
      count: (flow) => `Comptages exacts par « ${flow} »`,
      reference: (flow) => `Personnes désignées dans les fiches d’autrui, par « ${flow} »`,
    },
    anybody: "peut-être toutes",
    unnamed:
      "Les comptages et les requêtes sans résultat sont inscrits sans les personnes concernées. Les nombres de personnes ne les incluent donc pas.",
  },

  mine: {
    title: "Fiches d’autres personnes qui vous mentionnent",
    text: "Ces fiches appartiennent à d’autres personnes et vous désignent.",
    owner: "Appartient à",
    role: "Vous désigne comme",
    notShown: "non affiché",
    csv: (name) => `${name} qui vous mentionnent (CSV)`,
    effects: {
      remove: (role) => `Si vous supprimez vos données, les fiches qui vous désignent comme « ${role} » sont aussi supprimées.`,
      blank: (role) => `Si vous supprimez vos données, les fiches qui vous désignent comme « ${role} » restent, sans cette mention.`,
      keep: (role) => `Si vous supprimez vos données, les fiches qui vous désignent comme « ${role} » sont conservées pour une durée limitée.`,
    },
    withheld: (fields) => `Ne vous est pas communiqué : ${fields}.`,
    withheldOwner: "le titulaire de la fiche",
    hold: (duration) => `Conservé jusqu’à ${duration} après la suppression de vos données.`,
    reason: "Motif :",
    basis: "Base légale :",
    queried: (collection) => `Il a trouvé vos fiches par une recherche dans : ${collection}`,
    referenced: (collection, role) => `Il a reçu des fiches d’autres personnes (${collection}) qui vous désignent comme « ${role} ».`,
    pause: (parties, collections) =>
      `Pendant une pause, ces fiches peuvent encore être transmises à ${parties} pour des raisons légales : ${collections}.`,
    erase: {
      removed: (what) => `Ceci supprime aussi les fiches d’autres personnes qui vous mentionnent : ${what}.`,
      attached: (what) => `Ce que d’autres personnes ont rattaché à vos fiches est aussi supprimé, sauf conservation légale : ${what}.`,
      blanked: (what) => `Ces fiches d’autres personnes restent, sans vous mentionner : ${what}.`,
      willKeep: "Ces fiches seront conservées",
      kept: "Ces fiches sont conservées",
      keptText:
        "Elles ont leur propre clé de chiffrement et seront supprimées automatiquement. Enregistrez cet avis, car vous ne pourrez pas rouvrir cette page.",
      until: (records, day) => `${n(records, "fiche")}, au plus tard jusqu’au ${day}.`,
      referencesUntil: (day) => `Les fiches d’autres personnes qui vous désignent, au plus tard jusqu’au ${day}.`,
      alsoReferences: "Cela inclut les fiches d’autres personnes qui vous désignent.",
      save: "Enregistrer cet avis",
    },
  },
};
