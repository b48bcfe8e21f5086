// SPDX-License-Identifier: Apache-2.0
// Numbers, times and record bytes as text. A number that is not known is shown as a dash.

/** @typedef {number | undefined} Amount */
/**
 * What the schema of a key or value makes of it. It has either `error` or the other members.
 * @typedef {{json: string, isCut: boolean, type: string, id: number, subject: string, version: number, error?: string}} Decoded
 */
/** @typedef {[base64: string, size: number, decoded?: Decoded] | null} Field the first bytes of a key, value or header */

/** @type {Record<string, string>} */
export const SCHEMA_TYPES = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

const UNKNOWN = "–";
const whole = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const compact = new Intl.NumberFormat("en-US", { notation: "compact", maximumFractionDigits: 1 });

/** @param {(value: number) => string} format */
function ifKnown(format) {
  return (/** @type {Amount} */ value) => (value === undefined || Number.isNaN(value) ? UNKNOWN : format(value));
}

export const count = ifKnown((value) => whole.format(value));
export const recordRate = ifKnown((value) => `${compact.format(value)}/s`);

export const percent = ifKnown((value) => `${compact.format(value)}%`);
/** Of one core, so it can exceed 100. */
export const cpu = ifKnown(
  (value) => `${value < 100 ? Number(value.toFixed(value < 1 ? 2 : 1)) : whole.format(value)}%`,
);
export const latency = ifKnown((ms) =>
  ms < 1000 ? `${Number(ms.toPrecision(3))} ms` : `${compact.format(ms / 1000)} s`,
);

export const bytes = ifKnown((value) => {
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), 5);
  const scaled = value / 1024 ** power;
  return `${scaled.toFixed(power > 0 && scaled < 100 ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB", "PiB"][power]}`;
});
export const byteRate = ifKnown((value) => `${bytes(value)}/s`);

export const duration = ifKnown((seconds) => {
  const part = (/** @type {number} */ unit, /** @type {number} */ next) => Math.floor((seconds % next) / unit);
  if (seconds < 60) return `${Math.floor(seconds)} s`;
  if (seconds < 3600) return `${part(60, Infinity)} min ${part(1, 60)} s`;
  if (seconds < 86400) return `${part(3600, Infinity)} h ${part(60, 3600)} min`;
  return `${part(86400, Infinity)} d ${part(3600, 86400)} h`;
});

/** In milliseconds, by the names that the console shows. */
export const TIME_UNITS = { day: 86_400_000, h: 3_600_000, min: 60_000, s: 1000, ms: 1 };

/** A length of time without rounding: `7 ms`, `3 days`, `1 h 30 min`. */
export const milliseconds = ifKnown((total) => {
  let rest = total;
  const parts = Object.entries(TIME_UNITS).flatMap(([unit, length]) => {
    const amount = Math.floor(rest / length);
    rest %= length;
    if (amount <= 0) return [];
    return unit === "day" ? plural(amount, unit) : `${amount} ${unit}`;
  });
  return parts.join(" ") || "0 ms";
});

/**
 * What the name of a setting says about its number: the milliseconds in its unit of time, `bytes` or `byteRate`.
 * @param {string} name
 */
export function settingUnit(name) {
  const { h, min, s, ms } = TIME_UNITS;
  const unit = Object.entries({ hours: h, minutes: min, seconds: s, ms }).find(([end]) => name.endsWith(`.${end}`));
  if (unit) return unit[1];
  if (/\.(bytes\.per\.second|throttled\.rate)$/.test(name)) return "byteRate";
  return /\.(bytes|bytes\.between\.snapshots|(buffer|chunk|cache|receive)\.size)$/.test(name) ? "bytes" : undefined;
}

/**
 * The value of a setting with its unit, or an empty text if it has none.
 * @param {string} name
 * @param {string | null} value
 */
export function settingMeaning(name, value) {
  const unit = settingUnit(name);
  if (unit === undefined || !/^\d{1,15}$/.test(value ?? "")) return "";
  return typeof unit === "number" ? milliseconds(Number(value) * unit) : { bytes, byteRate }[unit](Number(value));
}

/** Unix milliseconds in the browser's time zone: `2026-12-29 16:41:03.123 +01:00`, or with `UTC`. */
export const time = ifKnown((milliseconds) => {
  const minutes = -Math.round(new Date(milliseconds).getTimezoneOffset());
  const local = new Date(milliseconds + minutes * 60000);
  if (milliseconds < 0) return UNKNOWN;
  if (Number.isNaN(local.getTime())) return `${milliseconds} ms`;
  const offset = new Date(Math.abs(minutes) * 60000).toISOString().slice(11, 16);
  const zone = minutes === 0 ? "UTC" : `${minutes < 0 ? "-" : "+"}${offset}`;
  return local.toISOString().replace("T", " ").replace("Z", ` ${zone}`);
});
export const timeInSeconds = ifKnown((milliseconds) => time(milliseconds).replace(/\.\d+/, ""));

/**
 * A leading name stays as it is, such as `retention.ms`, `producer_byte_rate` or `orders-1`.
 * @param {string} text
 */
export function capitalized(text) {
  if (/^\S*(\w\.\w|[_=]|-\d+\b)/.test(text)) return text;
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/**
 * @param {Amount} amount
 * @param {string} noun
 */
export function plural(amount, noun) {
  return `${count(amount)} ${noun}${amount === 1 ? "" : "s"}`;
}

/**
 * Marks a total that leaves out offline partitions or brokers.
 * @param {string} total
 * @param {number} offline
 */
export function atLeast(total, offline) {
  return offline > 0 && total !== UNKNOWN ? `≥ ${total}` : total;
}

/**
 * Such as `0, 1, 2, 5-9`, which a field for partitions accepts.
 * @param {number[]} numbers
 */
export function ranges(numbers) {
  /** @type {number[][]} */
  const runs = [];
  for (const number of numbers.toSorted((a, b) => a - b)) {
    if (runs.at(-1)?.at(-1) === number - 1) runs.at(-1)?.push(number);
    else runs.push([number]);
  }
  return runs.flatMap((run) => (run.length > 3 ? `${run[0]}-${run.at(-1)}` : run.map(String))).join(", ");
}

/** @param {Iterable<number>} numbers */
export function sum(numbers) {
  return [...numbers].reduce((total, next) => total + next, 0);
}

/**
 * The bytes as UTF-8 text, as a big-endian integer, or in hex. `kind` names the last two.
 * @param {NonNullable<Field>} field
 * @param {string} format `text`, `integer` or `hex` where the bytes allow it. `auto` takes 4 or 8 bytes that are not
 *   text for an integer, and `small` does so only if the first byte is 00 or ff.
 */
export function decode([base64, size, decoded], format = "small") {
  const raw = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  if (decoded?.json && (format === "small" || format === "auto"))
    return { raw, isCut: decoded.isCut, kind: SCHEMA_TYPES[decoded.type], text: decoded.json };
  const isCut = raw.length < size;
  let text;
  try {
    text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(raw, { stream: isCut });
  } catch {
    // It is not UTF-8.
  }
  const isInteger = {
    integer: true,
    auto: text === undefined || /(?![\n\r\t])\p{Cc}/u.test(text),
    small: raw[0] === 0 || raw[0] === 255,
  }[format];
  if (isInteger && !isCut && (size === 4 || size === 8)) {
    const view = new DataView(raw.buffer);
    return { raw, isCut, kind: `int${size * 8}`, text: String(size === 4 ? view.getInt32(0) : view.getBigInt64(0)) };
  }
  if (text !== undefined && format !== "hex" && (format === "text" || !text.includes("\0")))
    return { raw, isCut, kind: "", text };
  return { raw, isCut, kind: "hex", text: Array.from(raw, (byte) => byte.toString(16).padStart(2, "0")).join(" ") };
}

/**
 * The tokens of a JSON object or array, with indentation between them; null for other text. The tokens stay as they were
 * written, so large numbers keep their digits.
 * @param {string} text
 * @returns {[text: string, kind: string][] | null}
 */
export function jsonTokens(text) {
  try {
    if (text.length > 200_000 || typeof JSON.parse(text) !== "object") return null;
  } catch {
    return null;
  }
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s{}[\],:"]+/g) ?? [];
  let depth = 0;
  const line = () => `\n${"  ".repeat(Math.min(depth, 20))}`;
  return tokens.map((token, index) => {
    if (token === "{" || token === "[") depth += 1;
    if (token === "}" || token === "]") depth -= 1;
    if (token === "{" || token === "[" || token === ",") return [token + line(), ""];
    if (token === "}" || token === "]") return [line() + token, ""];
    if (token === ":") return [": ", ""];
    return [token, tokens[index + 1] === ":" ? "json-key" : token.startsWith('"') ? "json-string" : "json-literal"];
  });
}
