// SPDX-License-Identifier: Apache-2.0
// Numbers, times and record bytes as text. A number that is not known is shown as a dash.

/** @typedef {number | undefined} Amount */
/** @typedef {[base64: string, size: number] | null} Field the first bytes of a key, value or header */

const UNKNOWN = "–";
const whole = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const compact = new Intl.NumberFormat("en-US", { notation: "compact", maximumFractionDigits: 1 });

/** @param {(value: number) => string} format */
function ifKnown(format) {
  return (/** @type {Amount} */ value) => (value === undefined || Number.isNaN(value) ? UNKNOWN : format(value));
}

export const count = ifKnown((value) => whole.format(value));
export const recordRate = ifKnown((value) => `${compact.format(value)}/s`);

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

/** Unix milliseconds in the browser's time zone. */
export const time = ifKnown((milliseconds) => {
  const local = new Date(milliseconds - new Date(milliseconds).getTimezoneOffset() * 60000);
  if (milliseconds < 0 || Number.isNaN(local.getTime())) return UNKNOWN;
  return local.toISOString().replace("T", " ").replace("Z", "");
});

/**
 * @param {number} amount
 * @param {string} noun
 */
export function plural(amount, noun) {
  return `${count(amount)} ${noun}${amount === 1 ? "" : "s"}`;
}

/** @param {Iterable<number>} numbers */
export function sum(numbers) {
  return [...numbers].reduce((total, next) => total + next, 0);
}

/**
 * UTF-8 text, or the bytes in hex if they are not text.
 * @param {NonNullable<Field>} field
 */
export function decode([base64, size]) {
  const raw = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  const isCut = raw.length < size;
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(raw, { stream: isCut });
    if (!text.includes("\0")) return { raw, isCut, isBinary: false, text };
  } catch {
    // It is not UTF-8.
  }
  return { raw, isCut, isBinary: true, text: Array.from(raw, (byte) => byte.toString(16).padStart(2, "0")).join(" ") };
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
