import type * as english from "./files-en";

export const files: typeof english.files = {
  links: {
    title: "Fichiers transmis par lien",
    text: "Un lien fonctionne sans certificat, depuis tout pays. Le journal indique pour quelle partie il a été créé, mais pas qui l’a utilisé. Ces fichiers sont donc accessibles à quiconque reçoit un lien de cette partie.",
    flow: "Flux",
    files: "Fichiers",
    party: "Qui peut créer des liens",
    lifetime: "Durée maximale d’un lien",
    label: "Liens vers des fichiers",
    terms: (names, lifetime) =>
      `Quiconque détient un lien vers ${names} peut télécharger ce fichier, depuis tout pays. Un lien dure au plus ${lifetime}.`,
    cached: (time) => `Un navigateur peut afficher sa copie en cache pendant ${time} au plus, même après un effacement.`,
    short: (lifetime) => `Liens vers des fichiers, au plus ${lifetime} chacun`,
    overview: "Certains fichiers parviennent aussi à quiconque détient un lien, dans tout pays.",
    matrix: "Certains fichiers parviennent aussi à quiconque détient un lien. Ils figurent sous « Fichiers transmis par lien ».",
    border: "Un lien vers un fichier compte comme une remise à la partie qui l’a créé. Quiconque le détient peut l’utiliser, même à l’étranger.",
  },

  entries: {
    downloaded: (to, file, flow) => `${to} a téléchargé le fichier « ${file} » d’une personne par « ${flow} »`,
    linked: (to, file, flow) => `${to} a reçu un lien vers le fichier « ${file} » d’une personne par « ${flow} »`,
    withLinks: (sentence) => `${sentence}, avec des liens vers des fichiers`,
    file: "Fichier",
    link: "Durée du lien",
    linkText: "Quiconque détenait le lien pouvait télécharger le fichier. Le journal n’indique pas qui l’a fait.",
  },

  mine: {
    unnamed: "Fichier sans nom",
    actions: { image: "Afficher", video: "Lire", audio: "Lire" },
    save: "Enregistrer",
    unplayable:
      "Ce fichier ne peut pas être affiché ici. Votre navigateur ne prend peut-être pas en charge son format, ou le fichier n’est plus disponible. Vous pouvez essayer de l’enregistrer.",
    missing: {
      title: (count) => `Fichiers absents de votre téléchargement : ${count}`,
      reasons: {
        queued: "Il n’a pas encore été copié depuis l’application.",
        failed: "Il n’a pas pu être copié depuis l’application.",
        "too-large": "Il est trop volumineux pour être copié depuis l’application.",
      },
      outdated: "La copie conservée ici peut être périmée.",
      advice: "Réessayez plus tard, ou récupérez-les dans l’application.",
    },
    zip: "Tout télécharger (ZIP)",
    zipText:
      "L’archive ZIP contient vos données et vos fichiers. Si un fichier manque ou est illisible, l’archive le signale dans missing-files.txt. Le fichier JSON ne donne que la liste des fichiers.",
    json: "Télécharger sans les fichiers (JSON)",
    downloaded: (what) => `Ce destinataire a téléchargé un fichier : ${what}.`,
    linked: (what) =>
      `Ce destinataire a reçu un lien vers un fichier : ${what}. Quiconque détenait le lien pouvait télécharger le fichier, dans tout pays. Le journal n’indique pas qui l’a fait.`,
    alsoLinked: (what) =>
      `Ce destinataire a reçu des liens vers des fichiers : ${what}. Quiconque détenait un lien pouvait télécharger son fichier, dans tout pays. Le journal n’indique pas qui l’a fait.`,
    holders: "Quiconque détient un lien",
    holdersCan: "Peut télécharger le fichier visé par le lien, depuis tout pays, jusqu’à l’expiration du lien",
    erasure: "Les liens vers vos fichiers supprimés cessent de fonctionner. Les copies déjà téléchargées ne sont pas supprimées.",
    wait: "Attendez la fin du téléchargement et vérifiez qu’il est enregistré, car la suppression de vos données l’interrompt. Si l’archive contient missing-files.txt, elle est incomplète.",
  },
};
