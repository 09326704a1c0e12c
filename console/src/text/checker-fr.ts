import type * as english from "./checker-en";

export const notChecked: typeof english.notChecked = {
  title: "Non vérifié ici :",
  gaps: {
    limits: "que les envois respectent les limites et les seuils légaux de personnes, d’appareils, d’enregistrements, de recherches et de comptages",
    budgets: "que les agrégats respectent leur budget de confidentialité",
    suspensions:
      "qu’aucune partie, aucun flux et aucun module suspendu n’est utilisé, y compris par un service confiné, et qu’une partie dont tous les certificats sont révoqués ne reçoit rien",
    orders: "que chaque ordre est authentique, valide et signé par les parties requises",
    emergencies: "qu’un flux d’urgence ne sert que pendant une urgence dûment déclarée et examinée",
    tickets: "que les tickets sont dûment demandés et approuvés, et que chaque envoi ou lecture de logs qui en exige un a un ticket ouvert",
    modules:
      "que les modules scellés et les services confinés sont dûment signés et autorisés, et que seuls le module et le produit en vigueur sont utilisés",
    workloads:
      "qu’un service confiné démarre les images signées dans l’environnement convenu et respecte ses limites d’octets, et que ses listes de tentatives bloquées et de constats sont bien formées",
    notices: "que les accusés de réception des avis d’effacement correspondent aux avis",
    uses: "que chaque opposition et chaque consentement nomme un usage connu",
    language: "qu’un accord est valide dans le langage des accords et respecte ses règles de loi",
    channels:
      "que les interdictions d’un accord valent aussi pour les clés d’enregistrement, les identifiants de personnes, les heures de dépôt, le tiers de confiance et les auditeurs",
    encoding: "que chaque valeur d’une entrée a le bon type et le bon encodage",
    views: "que les points de contrôle détenus par d’autres appartiennent à ce même historique",
  },
  how: "holdfast verify vérifie tout cela, sans page du tiers de confiance.",
};

export const ruleFindings: typeof english.ruleFindings = {
  members: "Il lui manque un membre que son type exige, ou elle en a un que son type ne permet pas.",
  "log-key": "L’accord nomme pour ce journal une autre clé que celle qui le signe.",
  prohibition: "L’accord enfreint l’une de ses propres interdictions.",
  "rule-pack": "Des règles de loi que l’accord adopte manquent ou ont été modifiées.",
  "flow-kind": "Son flux est d’un autre type : un flux donne des champs, exécute un module ou remet des agrégats.",
  collection: "Elle porte sur des enregistrements isolés d’une collection pour laquelle cela n’a pas été convenu.",
  lookup: "Son flux ne peut pas rechercher des personnes par ces champs.",
  query: "Son flux ne peut pas utiliser cet index de cette manière.",
  reference: "Son flux ne donne aucune collection qui ait cette référence à une autre personne.",
  file: "Son flux ne donne en clair aucun fichier de ce nom.",
  link: "Son flux ne crée pas de liens vers des fichiers, ou seulement des liens plus courts.",
  hold: "L’accord en vigueur ne prévoit pas de conservation légale pour cette collection, ou en prévoit une plus courte.",
  size: "Sa taille dépasse ce que permet son flux.",
  erased: "Elle concerne une personne qui avait déjà demandé son effacement.",
  "erasure-unasked": "Elle achève un effacement que personne n’a demandé, ou qui était déjà achevé.",
  restricted: "Elle utilise les données d’une personne dont le traitement était restreint.",
  objected: "La personne s’était opposée à cet usage.",
  unconsented: "La personne n’avait pas consenti à cet usage.",
  "job-running": "Elle lance un calcul alors qu’un autre fabrique le même produit.",
  "job-unknown": "Elle termine un calcul qui n’était pas en cours.",
  "job-agreement": "Elle conserve le produit d’un calcul lancé sous une autre version de l’accord.",
  "job-product": "Le produit n’est pas celui que fabrique le flux de ce calcul.",
  workload: "L’accord en vigueur ne déclare pas ce service confiné.",
  "workload-destination": "L’accord en vigueur ne donne pas cette destination ou ce port au service, ou y nomme une autre partie.",
  "workload-release": "Le service a exécuté une version qui n’était pas en vigueur.",
  "workload-instance": "Elle nomme une instance qui n’a pas été démarrée, ou qu’un démarrage ultérieur a remplacée.",
  "workload-stopped": "Elle nomme une instance déjà arrêtée.",
  "workload-check": "Le service contrôlé n’est pas un cluster, ou le résultat contredit les constats.",
  "workload-machine": "Son nom de machine n’est pas valide.",
};
