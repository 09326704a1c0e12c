interface SignedFile {
  text?: string;
  base64?: string;
  secret?: string;
  folder?: true;
  mode?: number;
}

/** One container of a release. */
export interface Container {
  name: string;
  image: string;
  command: string[];
  environment: Record<string, string>;
  user: string;
  workdir: string;
  volumes: Record<string, string>;
  tmpfs: string[];
  secrets: string[];
  memory_bytes: number;
  processes: number;
  /** A statement omits the default, "always". */
  restart?: string;
  network?: string;
  aliases?: string[];
  ports?: string[];
  templates?: string[];
  files?: Record<string, SignedFile>;
  read_only?: string[];
  healthcheck?: Record<string, number | string[]>;
  depends_on?: Record<string, string>;
  once?: true;
  writable_root?: true;
  init?: true;
  hostname?: string;
  stop_signal?: string;
  stop_grace_s?: number;
  millicpus?: number;
  shm_bytes?: number;
  secret_commitments?: Record<string, string>;
}

const optional = (value: string | number | true | undefined, unit = ""): string[] => (value ? [`${value === true ? "✓" : value}${unit}`] : []);

/** One odd byte must not hide a script, so base64 is decoded. */
export const contentOf = ({ text, base64 }: SignedFile): string => text ?? atob(base64 ?? "");

/** A bar marks each line of content, so that it cannot pass for another file. */
function fileLines([path, file]: [string, SignedFile]): string[] {
  const { secret, folder, mode } = file;
  const heading = `${secret ? `${secret} → ` : ""}${path}${folder ? "/" : ""}${mode ? ` (0${mode.toString(8)})` : ""}`;
  const content = contentOf(file);
  const lines = content ? content.replace(/\r?\n$/, "").split(/\r?\n/) : [];
  return [heading, ...lines.map((line) => `│ ${line.replaceAll("\t", "    ")}`)];
}

/** The settings that appear only where a release uses them. */
export const optionsOf = (container: Container) => ({
  once: optional(container.once),
  dependsOn: Object.entries(container.depends_on ?? {}).map(([name, condition]) => `${name}: ${condition}`),
  healthcheck: Object.entries(container.healthcheck ?? {}).map(([name, value]) => `${name}: ${JSON.stringify(value)}`),
  templates: container.templates ?? [],
  readOnly: container.read_only ?? [],
  writableRoot: optional(container.writable_root),
  init: optional(container.init),
  cpus: optional((container.millicpus ?? 0) / 1000),
  shm: optional((container.shm_bytes ?? 0) / 2 ** 20, " MiB"),
  stopSignal: optional(container.stop_signal),
  stopGrace: optional(container.stop_grace_s, " s"),
  uploadedSecrets: Object.entries(container.secret_commitments ?? {}).map(([name, commitment]) => `${name}: ${commitment}`),
  network: optional(container.network),
  hostname: optional(container.hostname),
  aliases: container.aliases ?? [],
  ports: container.ports ?? [],
  files: Object.entries(container.files ?? {})
    .filter(([, file]) => !file.secret)
    .flatMap(fileLines),
  secretFiles: Object.entries(container.files ?? {})
    .filter(([, file]) => file.secret)
    .flatMap(fileLines),
});

/** The lines of each setting. A command has its words in quotes, so that their boundaries show. */
export const settingsOf = (container: Container) => ({
  image: [container.image],
  command: container.command.length > 0 ? [JSON.stringify(container.command)] : [],
  environment: Object.entries(container.environment).map(([name, value]) => `${name}=${value}`),
  user: [container.user].filter(Boolean),
  workdir: [container.workdir].filter(Boolean),
  volumes: Object.entries(container.volumes).map(([path, volume]) => `${volume} → ${path}`),
  tmpfs: container.tmpfs,
  secrets: container.secrets,
  memory: [`${container.memory_bytes / 2 ** 20} MiB`],
  processes: [String(container.processes)],
  restart: [container.restart ?? "always"],
  ...optionsOf(container),
});
export type Setting = keyof ReturnType<typeof settingsOf>;
