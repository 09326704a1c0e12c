import type * as english from "./workloads-en";

const n = (written: string, one: string): string => `${written} ${written === "0" || written === "1" ? one : `${one}s`}`;

export const workloads: typeof english.workloads = {
  title: "Services confinés",
  one: "Service confiné",
  lead: "Un service confiné (workload) est le serveur applicatif de l’opérateur, exécuté dans des conteneurs ou un cluster Kubernetes chez le tiers de confiance. Sa passerelle ne lui ouvre que les destinations et les ports de l’accord.",
  none: "L’accord en vigueur ne déclare aucun service confiné.",
  confined: (workload) => `S’exécute comme service confiné « ${workload} ».`,

  runsAs: "Agit en tant que",
  runsOn: "S’exécute sur",
  runtimes: { runc: "Des conteneurs sous runc", kubernetes: "Un cluster Kubernetes dédié" },
  signers: "Qui signe les versions d’un service confiné",
  collects: "Collecte auprès des utilisateurs",
  collectsDeclared: "Déclaré par l’opérateur. Holdfast ne peut pas le vérifier.",
  collectsAssumed: "Présumé, car l’accord ne le restreint pas.",
  holds: "Peut détenir",
  holdsText: "Tout cela compte comme remis à chaque partie ci-dessous.",

  endpoints: "Destinations, ports et lecteurs des logs",
  noEndpoints: "L’accord ne prévoit ni destination, ni port publié, ni lecteur des logs.",
  columns: {
    endpoint: "Canal",
    party: "Partie",
    use: "Finalité",
    limit: "Limite",
    connections: "Connexions",
    reserved: "Réservé sur la période",
    sent: "Envoyé",
    received: "Reçu",
    attempt: "Tentative",
  },
  destination: (address, protocol) => `Sortant vers ${address}, ${protocol}`,
  port: (port) => `Entrant sur le port ${port}`,
  onlyFrom: (ranges) => `Seulement depuis ${ranges}`,
  proxyProtocol: "Le service apprend l’adresse de chaque client",
  subjects: "Les utilisateurs de l’application",
  subjectsText: "dans tout pays, sur la parole de l’opérateur",
  closed: { suspended: "Fermé : une partie est suspendue", expired: "Fermé : l’accord a expiré" },
  perAddress: "par adresse et par heure",
  connections: (written) => n(written, "connexion"),
  someTraffic: "trafic enregistré",
  because: (endpoint, workload, use) =>
    `Le service confiné « ${workload} » peut détenir ces données et les envoyer par « ${endpoint} ». Finalité : ${use}. Holdfast limite les octets, sans en examiner le contenu.`,
  matrixText:
    "Tout ce qu’un service confiné peut détenir compte comme remis à la partie derrière chacune de ses destinations et origines et chacun de ses ports, et à chaque partie qui peut lire ses logs.",
  matrixOwn: (party: string, workload: string) =>
    `La colonne de ${party} ne montre que ce que cette partie reçoit de Holdfast et des autres parties. Son service confiné « ${workload} » collecte aussi des données directement auprès des utilisateurs, même là où la colonne indique « – ».`,
  matrixAuditors: (auditors: string) =>
    `Les auditeurs (${auditors}) lisent les nombres d’octets et les tentatives bloquées de chaque service confiné. Un service peut y coder toute donnée qu’il détient, ce que le tableau ne montre pas.`,
  borderLead:
    "Les connexions et les lectures des logs d’un service confiné ont une bande de largeur fixe, aux couleurs des formes qu’il peut détenir.",
  mirror: (party: string): string =>
    `Ceci ne concerne que le coffre. ${party} garde aussi les données en clair dans la base de l’application, que le coffre réplique. Les lectures n’y sont pas journalisées, les limitations et les oppositions ne lient pas l’application, et les sauvegardes de la base sont hors de Holdfast.`,

  trafficTitle: "Trafic des services confinés",
  trafficText:
    "Holdfast n’examine pas ce trafic. Une connexion ou une lecture des logs peut transporter toute donnée que le service détient, sur un nombre quelconque de personnes.",
  trafficBelow: "Des services confinés ont eu du trafic, indiqué ci-dessous.",
  trafficPrivate: "Les octets et les connexions entrantes figurent dans les parties privées des entrées.",
  trafficTotals:
    "Les octets et les connexions entrantes sont les totaux déclarés par les passerelles. Ce sont des minimums : les passerelles les déclarent une fois par minute, et une instance qui tombe en panne ne déclare jamais sa dernière minute.",

  browser: {
    hosts: (hosts) => `HTTPS pour ${hosts}`,
    origin: (origin) => `Du navigateur des visiteurs vers ${origin}`,
    reportOnly: "Signalement seul : les navigateurs ne bloquent rien",
    unlimited: "Aucune limite d’octets",
    uncounted: "non compté",
    omitted: "Ce que les navigateurs y envoient n’est pas compté",
    because: (origin, workload, use) =>
      `Les pages du service confiné « ${workload} » peuvent envoyer ces données à ${origin}. Finalité : ${use}. Holdfast ne limite ni ne compte ces envois.`,
    enforced: "Un port HTTPS ordonne aux navigateurs de ne contacter que les sites prévus, sauf en signalement seul.",
    dns: "Les noms d’hôte d’un port HTTPS ne mènent qu’à ce port.",
    gaps: "Certains navigateurs n’appliquent la liste des sites qu’en partie, et les applications mobiles l’ignorent. Les pages ouvertes ou en cache gardent l’ancienne liste.",
    none: "Les pages peuvent contacter tout site si leur port est en signalement seul ou n’est pas déclaré HTTPS.",
  },

  rests: {
    title: "Sur quoi reposent les garanties",
    enforced: "Imposé par Holdfast",
    enforcedItems: [
      "Seule une version signée par les parties est démarrée.",
      "La passerelle ne joint que les hôtes et les ports prévus, dans leurs limites d’octets.",
      "Chaque connexion sortante est journalisée avant son premier octet.",
      "La suspension d’une partie ferme ses connexions.",
    ],
    word: "Repose sur la parole d’une partie",
    trustee: "Le tiers de confiance exécute la passerelle sans la modifier, et en garde la clé.",
    host: "La partie nommée est bien celle qui se trouve derrière chaque hôte.",
    partyPort: "Seule la partie nommée se connecte à son port. Holdfast ne vérifie que les plages d’adresses, s’il y en a.",
    subjectsPort:
      "L’opérateur n’utilise un port destiné aux utilisateurs que pour donner à chacun ses propres données. Holdfast ne vérifie pas qui se connecte.",
    collects: "Le service ne collecte auprès des utilisateurs que les catégories déclarées.",
    cluster: "Le tiers de confiance ne laisse au cluster aucune autre sortie que la passerelle, et n’en donne aucun accès à l’opérateur.",
    engineer: "Seul l’ingénieur nommé dans un ticket lit les logs. Tout certificat de cette partie peut utiliser le ticket.",
    openInCluster: [
      "Les administrateurs du tiers de confiance peuvent lire les données d’un cluster sans entrée au journal.",
      "Un cluster peut transmettre un signal à l’opérateur par le résultat et la durée d’un déploiement.",
    ],
    open: "Non empêché",
    openItems: [
      "Des données peuvent sortir dans les réponses aux utilisateurs, par le code de l’opérateur sur leurs appareils, par un compte chez une destination, ou encodées dans d’autres champs.",
      "Les conteneurs partagent le noyau de la machine.",
      "Un effacement dans le coffre n’atteint pas la base de données propre au service.",
    ],
  },

  unreleased: "Aucune version n’est en vigueur : ce service ne peut pas démarrer.",
  instances: "Instances",
  noInstances: "Aucune instance n’a été démarrée.",
  states: {
    running: "En marche",
    connected: "Passerelle connectée",
    degraded: "Dégradée",
    finished: "Terminée",
    "no contact": "Sans contact",
    stopped: "Arrêtée",
  },
  containerStates: { running: "en marche", restarting: "en cours de redémarrage", finished: "terminé" },
  container: (name, state, restarts) => `Conteneur ${name} : ${state}. Redémarrages : ${restarts}`,
  started: (version, time) => `Démarrée le ${time}, ${version}`,
  noContactText:
    "Sa passerelle n’a pas appelé le serveur récemment. Une passerelle sans contact cesse de relayer, et ferme ses connexions après 30 secondes.",
  stop: {
    open: "Arrêter",
    sure: (workload, machine) => `Arrêter « ${workload} » sur ${machine} ?`,
    text: {
      kubernetes:
        "Cette passerelle ferme ses connexions, et son agent de déploiement s’arrête. Les pods du cluster continuent de tourner ; pour les supprimer, retirez plutôt la version.",
      runc: "Sa passerelle ferme toutes les connexions et arrête ses conteneurs. Les volumes sont conservés. Le service peut être redémarré ; pour l’empêcher, retirez sa version.",
    },
    now: "Arrêter maintenant",
    cancel: "Annuler",
    done: "L’arrêt est enregistré",
  },
  releases: "Versions",
  noReleases: "Aucune version n’a été déposée. L’opérateur en dépose une avec le programme Holdfast.",

  activityPrivate:
    "Seuls les auditeurs et le tiers de confiance voient les octets, les tentatives bloquées et l’état des conteneurs, car un service pourrait y encoder des données.",
  totals: "Trafic cumulé",
  totalsText:
    "Totaux de toutes les instances. Le volume envoyé est un minimum : les passerelles le déclarent une fois par minute, et une instance qui tombe en panne ne déclare jamais sa dernière minute. Le volume réservé est le maximum pour une destination sur la période en cours de sa limite, car une passerelle réserve les octets avant de les envoyer.",
  blocked: "Tentatives bloquées",
  noneBlocked: "Aucune tentative bloquée n’a été signalée.",
  blockedText:
    "La passerelle a refusé ces tentatives. Le service choisit les noms et les adresses, qui peuvent donc contenir des données personnelles.",
  attempts: {
    dns: "Recherches d’un nom absent de l’accord (une requête en fait souvent deux)",
    tcp: "A tenté de joindre une adresse absente de l’accord",
    udp: "A envoyé un datagramme UDP, alors que seul TCP est permis",
    "server-name": "A demandé un autre site à un serveur convenu",
    "not-tls": "N’a pas utilisé TLS, que l’accord exige",
    limit: "Une limite d’octets a été atteinte",
    closed: "Une connexion a été refusée, car la destination ou le port était alors fermé",
    range: "Un client s’est connecté hors des plages d’adresses convenues",
    address: "Le nom convenu mène à une adresse que le tiers de confiance n’a pas autorisée",
    unresolved: "Le nom convenu n’a pas pu être résolu",
    unreachable: "Le serveur convenu n’a pas accepté la connexion",
    too: "Trop de connexions étaient ouvertes",
  },
  otherAttempt: "Autre tentative refusée",

  logs: {
    access: "La sortie du service, sur ticket",
    of: (workload) => `Logs de « ${workload} »`,
    reads: (written) => n(written, "lecture"),
    because: (workload, use) =>
      `Le service confiné « ${workload} » peut détenir ces données et les écrire dans ses logs, lisibles avec un ticket approuvé. Finalité : ${use}.`,
    tickets: "Tickets pour les logs",
    source: "Accès demandé",
    engineer: "Ingénieur",
    engineerText: "Seuls les auditeurs et le tiers de confiance voient ce nom. Holdfast ne le vérifie pas.",
    asked: (party, workload, purpose) => `${party} a demandé les logs du service « ${workload} » : ${purpose}`,
    extent: (workload, party, lasts) => `Logs de « ${workload} » pour ${party}, pendant ${lasts}`,
    gives: (party) =>
      `${party} pourra lire la sortie du service. Elle peut contenir toute donnée qu’il détient, sur un nombre quelconque de personnes.`,
    anybody: "non comptées",
  },

  cluster: {
    rollout: "Déploiement",
    rolloutPrivate: "Seuls l’opérateur, les auditeurs et le tiers de confiance voient son état.",
    rollouts: {
      "no-release": "Aucune version n’est en vigueur.",
      "no-deployer": "Aucun agent de déploiement n’est en contact avec le serveur.",
      pending: "En attente : l’agent de déploiement importe des images, ou ne joint pas encore le cluster.",
      "missing-image": "Le tiers de confiance doit fournir une image. Le cluster est inchangé.",
      "missing-secret": "Le tiers de confiance doit fournir un secret. Le cluster est inchangé.",
      refused: "Kubernetes a rejeté un objet, et le cluster est inchangé. Le tiers de confiance peut en voir la raison.",
      "rolling-out": "En cours : la nouvelle version démarre.",
      failed: "Le déploiement a échoué ou a trop duré. Des pods d’une version antérieure peuvent encore répondre.",
      ready: "Le déploiement a réussi. Les pannes ultérieures des pods n’apparaissent pas ici.",
    },
    check: "Dernier contrôle de la frontière",
    passed: "Réussi : le tiers de confiance n’a trouvé ni autre sortie, ni écart avec la version.",
    failed: "Échec : le contrôle du tiers de confiance a trouvé un problème.",
    checkText: "Un contrôle teste une seule adresse extérieure à un instant donné. Seuls les auditeurs en voient ici les constats.",
    unchecked: "Aucun contrôle n’est enregistré.",
    uncheckedLately: "Les entrées récentes ne contiennent aucun contrôle.",
    allChecks: "Tous les contrôles",
    intact: "Les manifestes correspondent à l’empreinte de la déclaration.",
    altered: "Le serveur a envoyé des manifestes ou une empreinte qui ne correspondent pas à la déclaration. Ne signez pas cette version.",
    withheld: "Les manifestes ne sont pas publics. Un destinataire ne peut les lire que s’il doit signer ou consulter la version.",
    jobs: "Jobs, dans l’ordre",
    runs: {
      yes: "Sera exécuté",
      "if-unfinished": "Inchangé. Exécuté seulement s’il n’a pas encore réussi",
      "if-installing": "Exécuté seulement si l’installation est nouvelle ou inachevée",
      "if-upgrading": "Exécuté seulement si le cluster contient déjà des données",
      no: "Ne sera pas exécuté",
    },
    changes: (version) => `Modifications depuis la version ${version}`,
    changesText: "Le serveur a calculé cette comparaison. Les signatures couvrent les manifestes complets ci-dessous.",
    first: "Ce cluster n’a pas de version antérieure : tous les objets sont nouveaux.",
    unchanged: "Les manifestes et les images sont identiques.",
    columns: { object: "Objet et champ", before: "Avant", after: "Après" },
    added: "Ajouté",
    removed: "Supprimé",
    withdrawText:
      "Les pods de cette version sont supprimés, et elle ne peut plus être approuvée. Si elle est en vigueur, la passerelle se ferme, et tous les objets sauf les volumes persistants sont supprimés.",
    manifests: "Manifestes",
    images: "Images",
    imagesText: "Holdfast n’examine pas le code d’une image. Le tiers de confiance fournit les clés des Secrets absentes des manifestes.",
    warnings: "Avertissements",
    trusteeKeys: (secret, keys) => `Le tiers de confiance fournit ces clés du Secret « ${secret} » : ${keys}.`,
    service: (port, service) => `Le port « ${port} » mène au Service « ${service} ».`,
  },

  release: {
    containers: "Conteneurs",
    containersText:
      "Les signatures couvrent ces réglages et l’empreinte de chaque image. Holdfast n’examine pas le code d’une image, et seul le nom des secrets est signé. La déclaration est publique.",
    settings: {
      image: "Image",
      command: "Commande",
      environment: "Environnement",
      user: "Utilisateur",
      workdir: "Répertoire de travail",
      volumes: "Volumes",
      tmpfs: "Dossiers temporaires",
      secrets: "Secrets",
      memory: "Limite de mémoire",
      processes: "Limite de processus",
      restart: "Redémarrage",
    },
    uncompared: "La version en vigueur n’a pas pu être chargée : les modifications ne sont pas signalées.",
    fromImage: "comme dans l’image",
    changed: "Modifié. Dans la version en vigueur :",
    added: "Nouveau dans cette version",
    removed: (containers) => `Supprimé dans cette version : ${containers}`,
    termsText: "L’accord en vigueur fixe ces règles pour toutes les versions de ce service.",
    undeclared: "L’accord en vigueur ne déclare aucun service confiné de ce nom.",
  },
  review: {
    back: "Tous les services confinés",
    gone: "Version introuvable",
    openText: "La consultation d’une version est notée dans les preuves.",
    states: { submitted: "Attend des signatures", "in force": "En vigueur", superseded: "Remplacée" },
    running: (version, time) => `La version ${version} est en vigueur depuis le ${time}`,
    statement: "Déclaration",
    signText: "Votre signature autorise l’exécution de ces images avec ces réglages. Voici exactement ce qui est signé :",
    signedNow: "Vous avez signé. Cet onglet garde votre signature jusqu’à l’approbation de la version.",
    otherFile: "Ce fichier n’est pas une déclaration sur cette version.",
    release: "Approuver cette version",
    releaseText:
      "Cette version remplace alors celle qui s’exécute. Dans un cluster, les anciens pods peuvent tourner jusqu’à la réussite du déploiement.",
    released: "Cette version est maintenant en vigueur.",
    withdrawText: "Les instances de cette version perdent leurs connexions, et elle ne peut plus être approuvée.",
    withdrawn: "La version a été retirée.",
  },

  kinds: {
    "module.submitted": "Service déposé",
    "module.shown": "Service consulté",
    "module.released": "Service approuvé",
    "module.withdrawn": "Service retiré",
  },
  eitherKinds: {
    "module.submitted": "Programme ou service déposé",
    "module.shown": "Programme ou service consulté",
    "module.released": "Programme ou service approuvé",
    "module.withdrawn": "Programme ou service retiré",
  },
  says: {
    started: (workload, version, machine) => `Le service « ${workload} », ${version}, a démarré sur ${machine}`,
    stopped: (workload, party) => `${party} a arrêté une instance du service « ${workload} »`,
    connected: (workload, destination, party) => `Le service « ${workload} » s’est connecté à ${party} par « ${destination} »`,
    reserved: (workload, destination, party) => `Le service « ${workload} » a réservé des octets à envoyer à ${party} par « ${destination} »`,
    traffic: (workload, endpoint) => `La passerelle de « ${workload} » a déclaré ses totaux pour « ${endpoint} »`,
    blocked: (workload) => `La passerelle de « ${workload} » a signalé des tentatives bloquées`,
    logRead: (workload, party, ticket) => `${party} a lu la sortie du service « ${workload} »${ticket && ` avec le ticket ${ticket}`}`,
    passed: (workload, party) => `Le cluster de « ${workload} » a réussi un contrôle de la frontière par ${party}`,
    failed: (workload, party) => `Le cluster de « ${workload} » a échoué à un contrôle de la frontière par ${party}`,
  },
  suspension:
    "Les services confinés qui agissent en son nom, ainsi que les destinations et les ports qui mènent à elle, sont aussi fermés. Elle ne peut plus lire les logs d’un service.",

  mine: {
    title: "Qui a pu recevoir vos données de l’application",
    text: "Il a le droit d’envoyer des données à ces parties. Holdfast ne voit pas qui elles concernent, et vos choix ci-dessous ne l’en empêchent pas.",
    none: "L’accord ne prévoit aucune autre partie à qui il puisse en envoyer.",
    origin: "Les pages de l’application peuvent lui envoyer des données depuis le navigateur de tout visiteur. Votre adresse IP lui parvient aussi.",
    devices: "Ses pages et applications mobiles peuvent aussi envoyer des données à des sites non prévus.",
    logs: "Ses ingénieurs peuvent lire les logs du serveur de l’application, sur approbation et pour un temps limité. Vos données peuvent y figurer.",
    database: "Le serveur de l’application peut garder sa propre copie de vos données, que cette page ne montre pas.",
    choices:
      "Vos choix et la pause valent pour les données gardées ici. Ils ne règlent pas ce que le serveur de l’application fait de sa propre copie.",
    erasure:
      "Cela ne supprime ni les données de la base propre à l’application, ni celles qu’elle a envoyées à d’autres. Demandez à l’opérateur de les supprimer aussi.",
    mirror:
      "Ces données sont copiées de la base de l’application, qui peut en contenir d’autres. L’application peut lire cette base sans entrée au journal, et vos choix ici ne la lient pas. Ses sauvegardes sont hors de Holdfast.",
    mirrorErasure: (time: string): string =>
      `L’application est avertie, et doit supprimer ou anonymiser votre compte dans sa base sous ${time}. Cela n’atteint ni ses sauvegardes, ni ses autres fichiers, ni les données qu’elle a envoyées à d’autres.`,
  },
};
