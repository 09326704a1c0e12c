import type { Version } from "./succession";

/** The party whose key `next` replaces, if it changes nothing else but the version. The texts decide, as in src/agreement/signing/lost_key.cc. */
export function replacedKeyOf(before: Version, next: Version): string | undefined {
  const changed = before.plan.parties.flatMap(({ name, key }, i) => {
    const fresh = next.plan.parties[i]?.key ?? "";
    return fresh === key ? [] : [{ name, key, fresh }];
  });
  if (changed.length !== 1 || before.plan.logKey !== next.plan.logKey) return undefined;
  const { name, key, fresh } = changed[0]!;
  if (key.split("+")[0] !== fresh.split("+")[0]) return undefined;
  const text = next.text.replaceAll(fresh, () => key), version = String(next.plan.version);
  for (let at = text.indexOf(version); at >= 0; at = text.indexOf(version, at + 1)) {
    if (`${text.slice(0, at)}${before.plan.version}${text.slice(at + version.length)}` === before.text) return name;
  }
  return undefined;
}
