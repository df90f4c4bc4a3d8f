// Which options each call takes. JavaScript would drop any other without a word.

/** Names the options of a type. The compiler refuses a list that lacks one, or has another. */
export type Names<T> = Readonly<Record<keyof T, true>>;

/**
 * What the other libraries call an option, where that is more than another spelling. Python's
 * durations are seconds, so to take them for milliseconds would be wrong too.
 */
const OWN_NAMES: ReadonlyMap<string, string> = new Map([
  ["maxage", "maxAgeMs"],
  ["nosessiontoken", "sessionToken"],
  ["sessionlevel", "level"],
  ["timeout", "timeoutMs"],
  ["ttl", "ttlMs"],
  ["wait", "waitMs"],
]);

/** Options that are made of data could have any number of names. */
const WARNINGS_MAX = 1000;
const warned = new Set<string>();

/**
 * Warns of each option that `call` does not take, and of `surplus` arguments behind the options.
 * Throws a TypeError for another library's name for one that it takes, as that was meant to count.
 */
export function checkOptions(
  call: string,
  options: unknown,
  names: Readonly<Record<string, true>>,
  surplus: readonly unknown[],
): void {
  if (!isRecord(options)) {
    const wanted = `an object with any of ${listOf(names)}`;
    // In place of the options of these, a key or a prefix would select all keys.
    if ("start" in names || "key" in names) throw new TypeError(`${call} takes ${wanted}`);
    warn(`${call}()`, `${call} ignores an argument: its options are ${wanted}`);
  } else {
    for (const name in options) {
      if (names[name] === true || Reflect.get(options, name) === undefined) continue;
      const own = ownNameOf(name, names);
      if (own) throw new TypeError(`${call} has no option ${name}: use ${describe(own)}`);
      // Calls that take the same options share a warning, as one may pass them on to the other.
      const taken = listOf(names);
      warn(`${name} beside ${taken}`, `${call} ignores the option ${name}: it takes ${taken}`);
    }
  }
  if (surplus.some((argument) => argument !== undefined)) {
    warn(`${call}(...)`, `${call} ignores the arguments behind its options`);
  }
}

function isRecord(options: unknown): options is object {
  if (typeof options !== "object" || options === null) return false;
  return !(Symbol.iterator in options || options instanceof Date || options instanceof Promise);
}

function ownNameOf(name: string, names: object): string | undefined {
  const plain = name.replaceAll("_", "").toLowerCase();
  const wanted = OWN_NAMES.get(plain)?.toLowerCase() ?? plain;
  return Object.keys(names).find((own) => own.toLowerCase() === wanted);
}

function describe(name: string): string {
  return name.endsWith("Ms") ? `${name}, in milliseconds` : name;
}

function listOf(names: object): string {
  return Object.keys(names).join(", ");
}

/** Warns once of each subject. */
export function warn(subject: string, message: string): void {
  if (warned.has(subject) || warned.size >= WARNINGS_MAX) return;
  warned.add(subject);
  process.emitWarning(message, { type: "SlipstreamWarning", code: "SLIPSTREAM_IGNORED_INPUT" });
}
