import type { clear as clearInEnglish, findings as english } from "./findings-en";

export const findings: typeof english = {
  summary: {
    well: "Tout va bien : aucun constat ne demande d’attention.",
    loading: "Recherche des points à traiter …",
    failed: "Les constats n’ont pas pu être chargés : la situation actuelle est inconnue.",
    stale: "Cette liste n’est plus à jour : la situation actuelle est inconnue.",
    distrusted: "Votre navigateur a trouvé un problème dans le journal : ne vous fiez pas à cette liste.",
    unchecked: "Le serveur ne signale aucun constat à traiter, mais votre navigateur n’a pas pu vérifier le journal.",
    server: "Aucun constat n’est à traiter, mais le serveur du tiers de confiance demande une intervention.",
    acknowledged: "Aucun nouveau constat n’est à traiter, mais ceux dont votre partie a pris acte ne sont pas résolus.",
    partial: "Aucun des constats visibles par votre partie ne demande d’attention.",
  },
  attention: (count, urgent) => {
    if (count === 1) return urgent ? "1 constat urgent est à traiter." : "1 constat est à traiter.";
    return `${count} constats sont à traiter${urgent ? `, dont ${urgent} en urgence` : ""}.`;
  },
  source: (time) => `Communiqué par le serveur du tiers de confiance le ${time}.`,
  partial: "Votre partie n’a pas accès à tous les constats sur les limites et les effacements.",
  open: "À traiter",
  notes: "Pour information",
  resolved: "Résolu",
  acknowledge: {
    action: "Prendre acte",
    title: "Prendre acte de ce constat ?",
    text: "Il quitte la liste de votre partie jusqu’à ce qu’il change ou revienne. Les autres parties, la surveillance et la vérification du journal le signalent toujours.",
    changed: "Le constat a changé depuis l’ouverture de cette fenêtre. Annulez, puis relisez-le.",
    note: "Note",
    readers:
      "Le tiers de confiance conserve la note. Le serveur ne la montre qu’à votre partie. Le journal public reçoit le nom de votre partie et une empreinte.",
    list: "Constats dont votre partie a pris acte",
    done: (time) => `Votre partie en a pris acte le ${time}`,
  },
  actors: (parties) => `Qui doit agir : ${parties}`,
  you: (party) => `${party} (vous)`,
  stranger: "des appelants étrangers à l’accord",
  people: "des personnes concernées",
  selfReported: "Autodéclaré",
  reporters: {
    gateway: "par la passerelle du service, sans vérification indépendante.",
    mirror: "par le miroir du destinataire, sans vérification indépendante.",
    trustee: "par le tiers de confiance, sans inscription au journal.",
  },
  targets: {
    party: "la partie",
    flow: "le flux",
    module: "le programme scellé",
    workload: "le service",
    certificate: "le certificat",
    "certificates of": "les certificats de",
    bulk: "l’interdiction de transfert massif",
  },
  actions: {
    staff: "Voir les délégations",
    tickets: "Voir les tickets",
    rights: "Voir les entrées des administrateurs",
    approve: "Approuver …",
    refuse: "Refuser …",
    close: "Mettre fin à l’accès d’urgence …",
    review: "Examiner …",
    suspend: (party) => `Suspendre ${party} …`,
    contact: (party) => `Contacter ${party}`,
    extend: "Proposer une date ultérieure",
    refusals: "Voir les refus",
    releases: "Voir les remises du flux",
    proposal: "Ouvrir la proposition",
    release: "Ouvrir la version",
    changes: "Voir les modifications",
    border: "Voir les détails",
    health: "Voir l’état du serveur",
    problems: "Voir les problèmes du serveur",
    limits: "Voir les limites",
    workload: "Voir le service",
    custody: "Voir qui détient les données",
    check: "Vérifier le journal",
  },
  condition: "Situation",
  conditionSteps: {
    "condition-begun": (party, name) => `${party} a signalé la situation « ${name} »`,
    "condition-ended": (party, name) => `${party} a signalé la fin de la situation « ${name} »`,
    "condition-acknowledged": (party) => `${party} a pris acte d’un constat, avec une note privée`,
    "condition-confirmed": (party, name) =>
      /^erasures-/.test(name) ? `${party} a demandé « ${name} » au miroir` : `${party} a confirmé la pause « ${name} » du miroir`,
  },
  kinds: {
    "emergency.open": [
      "Un accès d’urgence est ouvert",
      "Le flux « {flow} » vers {to} a été ouvert par {by} jusqu’au {until}. Remises à ce jour : {releases}.",
    ],
    "emergency.unreviewed": [
      "Un accès d’urgence attend son examen",
      "L’accès au flux « {flow} » ouvert par {by} a pris fin. Remises à examiner : {releases}.",
    ],
    "emergency.reviewed": [
      "Un accès d’urgence a été examiné",
      "L’accès au flux « {flow} » ouvert par {by} a été examiné par {reviewers}. Remises : {releases}.",
    ],
    "ticket.waiting": ["Un ticket attend une décision", "{party} demande l’accès à « {flow} » par le ticket {ticket}. La demande expire le {until}."],
    "proposal.waiting": ["Une proposition attend des signatures", "{by} a proposé la version {version} de l’accord."],
    "proposal.waiting:complete": [
      "Une proposition peut être adoptée",
      "La version {version} de l’accord, proposée par {by}, a les signatures requises.",
    ],
    "proposal.waiting:blocked": [
      "Une proposition a été refusée",
      "La version {version} de l’accord, proposée par {by}, ne peut être adoptée sans la signature d’une partie qui l’a refusée.",
    ],
    "release.waiting": ["Un programme scellé attend son approbation", "{by} a déposé la version {version} de « {name} »."],
    "release.waiting:workload": ["Une version d’un service attend son approbation", "{by} a déposé la version {version} de « {name} »."],
    "release.new": ["Un programme scellé a été approuvé", "L’exécution de la version {version} de « {name} » a été autorisée."],
    "release.new:workload": ["Une version d’un service a été approuvée", "L’exécution de la version {version} de « {name} » a été autorisée."],
    "agreement.adopted": ["L’accord a été modifié", "La version {version} a été adoptée."],
    "agreement.undecided": [
      "L’accord ne tranche pas certaines protections",
      "La version {version} ne prévoit ni n’écarte certaines protections ({count}). La prochaine version doit trancher ; l’éditeur les énumère.",
    ],
    "agreement.ending": ["L’accord expire bientôt", "Son dernier jour est le {until}. Ses flux refuseront ensuite les demandes."],
    "agreement.ended": [
      "L’accord a expiré",
      "Son dernier jour était le {until}. Ses flux refusent les demandes jusqu’à l’adoption d’une nouvelle version.",
    ],
    "flow.ending": ["Un flux expire bientôt", "Le flux « {flow} » refusera les demandes après le {until}."],
    "flow.ended": ["Un flux a expiré", "Le flux « {flow} » refuse les demandes. Son dernier jour était le {until}."],
    "key.replaced": ["La clé d’une partie a été remplacée sans sa signature", "Demandez directement à {party} de confirmer sa nouvelle clé : {key}"],
    "suspension.ordered": ["Une suspension a été ordonnée", "La suspension ordonnée par {by} vise {target}."],
    "suspension.lifted": ["Une suspension a été levée", "Une suspension visant {target} a été levée par {by}."],
    "certificate.expiring:authority": [
      "L’autorité de certification est à renouveler",
      "Fin de validité : {until}. Le tiers de confiance peut par exemple lancer : {command}",
    ],
    "certificate.expiring:server": [
      "Le certificat du serveur est à renouveler",
      "Fin de validité : {until}. Le tiers de confiance peut par exemple lancer : {command}",
    ],
    "certificate.expiring:console": [
      "Le certificat de la console est à renouveler",
      "Fin de validité : {until}. Le tiers de confiance peut par exemple lancer : {command}",
    ],
    "certificate.expiring:https": [
      "Un certificat HTTPS est à renouveler",
      "Il appartient à « {name} ». Fin de validité : {until}. Le tiers de confiance peut par exemple lancer : {command}",
    ],
    "certificate.expiring:gateway": [
      "Le certificat d’une passerelle est à renouveler",
      "Il appartient à « {name} ». Fin de validité : {until}. Le tiers de confiance peut par exemple lancer : {command}",
    ],
    "certificate.expiring:client": [
      "Un certificat client est à renouveler",
      "Il appartient à « {name} ». Fin de validité : {until}. Le tiers de confiance peut par exemple lancer : {command}",
    ],
    "certificate.revoked": ["Un certificat a été révoqué", "La révocation ordonnée par {by} vise {target}."],
    "erasure.unfinished": [
      "Le tiers de confiance n’a pas terminé un effacement",
      "Effacements demandés depuis plus d’une heure et inachevés : {count}. Le journal du serveur en indique la cause au tiers de confiance.",
    ],
    "erasure.overdue": [
      "Un destinataire a dépassé un délai d’effacement",
      "{party} n’a pas confirmé la suppression de ses copies[ avant le {due}].[ Effacements concernés : {count}.]",
    ],
    "erasure.incomplete": [
      "Un effacement a été déclaré incomplet",
      "{party} n’a pas pu supprimer toutes les données d’une personne.[ Effacements concernés : {count}.]",
    ],
    "erasure.residue": [
      "Des données subsistaient après un effacement",
      "{party} a trouvé des restes des données d’une personne effacée.[ Effacements concernés : {count}.]",
    ],
    "erasure.unchecked": [
      "Un effacement n’a pas été vérifié",
      "{party} n’a pas vérifié ce qui restait d’une personne effacée dans l’application.[ Effacements concernés : {count}.]",
    ],
    "erasure.failing": [
      "Un effacement échoue",
      "Le miroir de {party} ne parvient pas à effacer une personne dans l’application. Il réessaie, et son journal en donne la raison.",
    ],
    "erasure.manual": [
      "Un effacement attend une intervention",
      "Quelqu’un doit supprimer à la main une personne effacée dans l’application de {party}.",
    ],
    "mirror.rolled-back": [
      "Le disque de l’application est revenu en arrière",
      "Le disque de l’application de {party} est revenu à un état antérieur. Les écritures suivantes sont perdues, et les effacements sont refaits.",
    ],
    "erasure.returned": [
      "Des comptes effacés sont revenus",
      "L’application de {party} contient de nouveau des comptes effacés. Il faut les supprimer, sauf s’il s’agit de nouvelles inscriptions.",
    ],
    "mirror.failing": [
      "Le miroir a échoué",
      "Le miroir n’a pas pu copier les données, ou n’a pas répondu. Les effacements risquent de ne pas atteindre l’application avant son rétablissement.",
    ],
    "mirror.paused": [
      "Le miroir attend une décision",
      "Le miroir de {party} a mis en pause une étape irréversible ({pause}). {trustee} peut la confirmer en ligne de commande.",
    ],
    "mirror.withholding": [
      "Les données de certaines personnes sont retenues",
      "L’application de {party} a perdu des comptes dont les identifiants peuvent être réattribués. Leurs données sont retenues jusqu’à une décision.",
    ],
    "backup.overdue": [
      "Les sauvegardes sont en retard",
      "Le tiers de confiance tarde à faire une sauvegarde vérifiée ou à en supprimer une ancienne.",
    ],
    "recovery.unsettled": [
      "Une reprise n’est pas réglée",
      "Après une restauration, les flux excluent les personnes dont des demandes ont pu être perdues, jusqu’à ce que le tiers de confiance les répète et règle la reprise.",
    ],
    "refusals.burst": [
      "De nombreuses demandes ont été refusées",
      "Le serveur a refusé {count} demandes faites par {party}. Dernier refus le {last} : {reason}.",
    ],
    "limit.near": [
      "Une limite est presque atteinte",
      "La limite pour {limit} est de {text}. Utilisé : {spent} sur {amount}.[ Elle se renouvelle le {renews}.]",
    ],
    "limit.reached": [
      "Une limite est atteinte",
      "La limite pour {limit} est de {text}, et les demandes au-delà sont refusées.[ Elle se renouvelle le {renews}.]",
    ],
    "limit.refused": [
      "Des demandes dépassant une limite ont été refusées",
      "{party} a demandé plus que l’accord ne permet[ par « {flow} »], en dernier lieu le {last}. Refus : {count}.",
    ],
    "workload.blocked": [
      "Des connexions d’un service ont été bloquées",
      "La passerelle a bloqué des tentatives de connexion de « {workload} » ou de ses visiteurs, en dernier lieu le {last}.",
    ],
    "workload.blocked:outbound": [
      "Un service a tenté de joindre une destination non convenue",
      "La passerelle a bloqué de telles tentatives de « {workload} », en dernier lieu le {last}.",
    ],
    "workload.exec": [
      "Le tiers de confiance a lancé une commande dans un service",
      "La commande lancée dans « {workload} » le {last} pouvait lire ou modifier ses données. Le tiers de confiance peut la présenter.",
    ],
    "workload.load": [
      "Le tiers de confiance a chargé des données dans un service",
      "Le chargement de données existantes dans « {workload} » a commencé le {last}.",
    ],
    "border.failed": [
      "Un contrôle de la frontière a échoué",
      "Le contrôle du {last} n’a pas pu confirmer le confinement du service « {workload} ». Des données ont pu sortir sans entrée au journal.",
    ],
    "snapshot.failed": [
      "L’instantané d’un service a échoué",
      "Les données de « {workload} » n’ont pas pu être enregistrées de façon fiable le {last}.",
    ],
    "snapshot.overdue": [
      "L’instantané d’un service est en retard",
      "Un instantané de « {workload} » était attendu le {due}. Ses données récentes manquent dans les sauvegardes.",
    ],
    "snapshot.restored": [
      "Un service a été restauré depuis un instantané",
      "Les données de « {workload} » ont été ramenées à l’instantané {snapshot}, qui peut contenir des personnes effacées depuis.",
    ],
    "snapshot.restored:marked": [
      "Un service a été restauré depuis un instantané peu fiable",
      "Les données de « {workload} » ont été ramenées à l’instantané {snapshot}, qui peut être incomplet et contenir des personnes effacées depuis.",
    ],
    "snapshot.expiring": [
      "Un service va perdre sa seule sauvegarde",
      "Le dernier instantané réussi de « {workload} » expire au plus tard le {until}. Le tiers de confiance doit en prendre un autre.",
    ],
    "snapshot.expiring:expired": [
      "Un service n’a plus de sauvegarde",
      "Le dernier instantané réussi de « {workload} » a expiré au plus tard le {until}. Le tiers de confiance doit en prendre un autre.",
    ],
    "upgrade.failed": [
      "Une version a échoué à sa répétition",
      "La version {version} de « {workload} » a échoué sur une copie des données, et ne remplace donc pas celle en service.",
    ],
    "upgrade.held": [
      "Une version attend toujours",
      "La version {version} de « {workload} » attend son instantané ou sa répétition depuis le {since}.",
    ],
    "upgrade.unrehearsed": [
      "Une version a démarré sans répétition",
      "Le tiers de confiance a laissé démarrer la version {version} de « {workload} » sur les données réelles, sans répétition réussie.",
    ],
    "workload.degraded": ["Un site répond surtout par des erreurs", "Le port « {port} » de « {workload} » est en panne sur {machine}."],
    "code.read": ["Du code a été consulté", "{party} a lu du code de « {workload} », en dernier de la version {version}."],
    "snapshot.missed": [
      "Une version a été déployée sans instantané",
      "Aucun instantané de « {workload} » n’a réussi juste avant la version {version}. Revenir à un plus ancien fait perdre les modifications ultérieures.",
    ],
    "snapshot.untested": [
      "Un test de restauration est en retard",
      "Un test des instantanés de « {workload} » était attendu le {due}. On ignore s’ils peuvent être restaurés.",
    ],
    "snapshot.lost": [
      "Un instantané est perdu",
      "Le stockage n’a plus l’instantané {snapshot} de « {workload} ». Un nouvel instantané est nécessaire.",
    ],
    "snapshot.unrestorable": [
      "Un test de restauration a échoué",
      "L’instantané {snapshot} de « {workload} » a échoué au test le {last}. Il pourrait ne pas rétablir le service.",
    ],
    "escrow.overdue": [
      "Une copie sous séquestre est en retard",
      "{party} devait récupérer une nouvelle sauvegarde avant le {due}. Sans copie récente, remplacer le tiers de confiance contre son gré ferait perdre des données. L’équipe technique de cette partie peut en récupérer une.",
    ],
    "staff.delegated": ["Des pouvoirs ont été délégués", "{party} a délégué des pouvoirs à la clé {key} jusqu’au {until}."],
    "staff.admitted": [
      "Du personnel peut administrer l’application",
      "Le personnel de {party} peut lire toute donnée de « {workload} » jusqu’au {until}, avec le ticket {ticket}.",
    ],
    "staff.unticketed": [
      "Un administrateur n’avait pas de ticket",
      "Comptes trouvés avec les droits d’administrateur dans « {workload} », sans ticket : {count}, le dernier le {last}. Les données de quiconque ont pu être lues. Demandez à l’opérateur d’où venaient ces droits.",
    ],
    "staff.unconfirmed": [
      "L’application est fermée à ses utilisateurs",
      "Les ports de « {workload} » restent fermés jusqu’à ce que le miroir confirme que chaque administrateur a un ticket. Le tiers de confiance doit vérifier le miroir.",
    ],
    "staff.unwatched": [
      "Les administrateurs de l’application ne sont plus contrôlés",
      "Le miroir ne répond plus. Les tickets approuvés ne donnent aucun droit, et les droits sans ticket ne sont ni trouvés ni retirés.",
    ],
    "rehearsal.allowed": [
      "Un exercice de reprise a été autorisé",
      "{party} a reçu l’autorisation d’ouvrir une sauvegarde, avec toutes ses données, jusqu’au {until}.",
    ],
    "rehearsal.failed": ["Un exercice de reprise a échoué", "{party} n’a pas pu récupérer les données de la sauvegarde {backup}."],
    "handover.started": ["Un transfert vers un nouveau tiers de confiance a commencé", "{to} a reçu un accès pour copier toutes les données."],
    "trustee.changed": ["Le tiers de confiance a changé", "{trustee} a succédé à {former} par un transfert planifié."],
    "trustee.changed:false": [
      "Le tiers de confiance a été remplacé sans transfert",
      "{trustee} a succédé à {former}, qui détient peut-être encore les données.",
    ],
    "log.rekeyed": ["Le journal a une nouvelle clé de signature", "Demandez directement au tiers de confiance de confirmer cette clé : {key}"],
    "log.restored": [
      "Le serveur a été restauré depuis une sauvegarde",
      "Les entrées et modifications postérieures à cette sauvegarde peuvent manquer. Demandez des explications au tiers de confiance.",
    ],
    "log.gap": [
      "Le journal présente une lacune",
      "Les parties ont déclaré une lacune à partir de l’entrée {from}. Elle couvre au plus {count} des entrées du journal, et a pu annuler des effacements ou des restrictions.",
    ],
    "unknown.private": ["Les limites et les effacements n’ont pas été évalués", "Les parties privées du journal n’étaient pas disponibles."],
    "unknown.history": [
      "Cette liste est peut-être incomplète",
      "Des événements antérieurs au {before} peuvent y manquer. Ils figurent toujours dans le journal.",
    ],
    "unknown.proposals": [
      "Les propositions n’ont pas pu être lues",
      "Une proposition attend peut-être des signatures. Renseignez-vous auprès du tiers de confiance.",
    ],
  },
};

export const clear: typeof clearInEnglish = {
  title: "Champs envoyés en clair à l’étranger",
  none: "Les remises et exports affichés ici n’ont envoyé aucun champ en clair à l’étranger.",
  everything: "Tous les champs des personnes concernées",
  to: (party, countries, flow) => `Vers ${party} (${countries}), par « ${flow} »`,
  entries: "Voir les entrées",
  workloads: "Un service peut aussi envoyer des données à l’étranger. Le journal n’indique pas quels champs ses connexions transportent.",
};
