// SPDX-License-Identifier: Apache-2.0
// The dialog that sends a share group's dead letters back to their topics.

import { ApiError, Cluster, call, keyOf } from "./api.js";
import { openChange } from "./change.js";
import { count, plural, sum } from "./format.js";
import { InputError } from "./input.js";
import { recordsText } from "./record_count.js";
import { onGroup, onTopic } from "./rights.js";
import { definitions, field, notice, select } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/**
 * @typedef {object} Report
 * @property {string} topic
 * @property {boolean} isComplete
 * @property {number} otherLockSeconds if another redrive is running, how long its lock would outlast it; otherwise 0
 * @property {string} checkError the first error that the redrive would get
 * @property {number} accepted the records that would be sent before it
 * @property {number} aborted
 * @property {number} errorCode
 * @property {string} errorMessage
 * @property {string} repeats the records that an earlier redrive may have sent already
 * @property {string} unrecorded after an error, those that this one may have sent
 * @property {Message[]} ends
 * @property {Message[]} counts
 * @property {Message[]} letters
 */
/**
 * What a redrive covers.
 * @typedef {object} Scope
 * @property {Message[]} ends by partition of the dead-letter topic
 * @property {number} unchecked at most so many dead letters before these ends were not read by the preview
 */

/** @type {Record<string, string>} */
export const CAUSES = { rejected: "Rejected", "delivery-limit": "Delivery limit", expired: "Expired", other: "Other" };

export function causeChoice() {
  return select([["", "All causes"], ...Object.entries(CAUSES)]);
}

/**
 * @param {Report} report
 * @param {"records" | "missing"} kind
 */
export function total({ counts }, kind) {
  return sum(counts.map((one) => one[kind]));
}

/** @param {string} group */
export function rightToRedrive(group) {
  return onGroup("Read", `${group}.redrive`);
}

/**
 * The offsets of these groups in the topic, by partition. They only tighten a bound, so a failure does no harm.
 * @param {Cluster} cluster
 * @param {string[]} groups
 * @param {string} topic
 */
async function furthestOffsets(cluster, groups, topic) {
  const responses = await cluster.onAll("OffsetFetch", {
    groups: groups.map((groupId) => ({ groupId, topics: null })),
  });
  /** @type {Map<number, number>} */
  const offsets = new Map();
  for (const { name, partitions } of responses.flatMap(({ result }) => result.groups).flatMap(({ topics }) => topics)) {
    for (const { partitionIndex, committedOffset } of name === topic ? partitions : [])
      offsets.set(partitionIndex, Math.max(committedOffset, offsets.get(partitionIndex) ?? 0));
  }
  return offsets;
}

/**
 * Extends a preview that ran out of time to the present ends of the dead-letter topic.
 * @param {Report} planned
 * @param {ReturnType<typeof import("./api.js").partitionsOf>} partitions of that topic
 * @param {string[]} positionGroups
 * @returns {Promise<Scope>}
 */
async function wholeTopic(planned, partitions, positionGroups) {
  const cluster = new Cluster();
  const [starts, ends, redriven] = await Promise.all([
    cluster.offsets(partitions, -2),
    cluster.offsets(partitions, -1),
    furthestOffsets(new Cluster(), positionGroups, planned.topic),
  ]);
  const read = new Map(planned.ends.map(({ partition, end }) => [partition, end]));
  /** @type {Scope} */
  const scope = { ends: [], unchecked: 0 };
  for (const where of partitions) {
    const { partition } = where;
    const [start, end] = [starts.get(keyOf(where)), ends.get(keyOf(where))];
    if (start === undefined || end === undefined) throw new ApiError(`The partition ${keyOf(where)} is offline.`);
    const unchecked = Math.max(0, end - Math.max(start, read.get(partition) ?? 0, redriven.get(partition) ?? 0));
    if (unchecked > 0 || read.has(partition)) scope.ends.push({ partition, end });
    scope.unchecked += unchecked;
  }
  return scope;
}

/**
 * "9 records", or "at most 12 records".
 * @param {Report} planned
 * @param {Scope} scope
 */
function wantedText(planned, { unchecked }) {
  return recordsText([{ records: total(planned, "records") + unchecked, isExact: unchecked === 0 }]);
}

/**
 * @param {Report} report
 * @param {Scope} scope
 */
function redrivePreview(report, scope) {
  const missing = total(report, "missing");
  return [
    report.checkError !== "" &&
      notice(
        "bad",
        `Only ${count(report.accepted)} of ${wantedText(report, scope)} can be sent now`,
        `The redrive would stop at a refusal by ${report.checkError}. The rest stays for the next one.`,
      ),
    definitions(
      report.counts.map(({ topic, cause, records }) => [`${CAUSES[cause]}, to ${topic}`, plural(records, "record")]),
      "even",
    ),
    scope.unchecked > 0 &&
      notice(
        "info",
        `The preview has counted ${count(total(report, "records"))} of ${wantedText(report, scope)}`,
        "The other dead letters were not checked. They may belong to other topics, and those of other groups or " +
          "causes are skipped. The redrive covers all that exist now.",
      ),
    notice(
      "warn",
      "Every group of these topics reads them again",
      "They go to the end of their partitions. In a compacted topic they replace later records of their keys.",
    ),
    report.repeats !== "" &&
      notice("warn", "Some records may repeat", `An earlier redrive may have sent ${report.repeats} already.`),
    missing > 0 &&
      notice(
        "warn",
        `${plural(missing, "record")} cannot be sent`,
        "They are deleted, and their dead letters have no copy.",
      ),
    report.aborted > 0 && notice("info", `${plural(report.aborted, "record")} of aborted transactions will be skipped`),
  ];
}

/**
 * What a finished redrive has skipped, for one whose preview could not tell.
 * @param {Report[]} reports of its calls
 */
function skippedText(reports) {
  const skipped = (/** @type {number[]} */ numbers, /** @type {string} */ why) => {
    // A call that pauses leaves some of what it has skipped to the next one, which counts it again.
    const isExact = numbers.filter((number) => number > 0).length === 1;
    return sum(numbers) > 0 ? ` Skipped ${recordsText([{ records: sum(numbers), isExact }])} ${why}.` : "";
  };
  const missing = reports.map((report) => total(report, "missing"));
  const aborted = reports.map((report) => report.aborted);
  return skipped(missing, "with neither an original nor a copy") + skipped(aborted, "of aborted transactions");
}

/**
 * Each call works for a few seconds. The broker keeps the lock of the run between them.
 * @param {import("./change.js").Tally} tally
 * @param {{group: string, cause: string}} choice
 * @param {Report} planned
 * @param {Scope} scope
 */
async function sendBack(tally, choice, planned, scope) {
  const run = Array.from(crypto.getRandomValues(new Uint32Array(2)), (part) => part.toString(16)).join("");
  const params = { ...choice, topic: planned.topic, ends: scope.ends, run };
  const counted = total(planned, "records");
  const wanted = counted + scope.unchecked;
  const isExact = scope.unchecked === 0;
  /** @type {Report[]} */
  const reports = [];
  let sent = 0;
  const progress = () => `${count(sent)} of ${wantedText(planned, scope)}`;
  const rest = () =>
    `the ${sent > 0 ? "other " : ""}${isExact ? plural(wanted - sent, "record") : `records (at most ${count(wanted - sent)})`}`;
  while (!reports.at(-1)?.isComplete) {
    tally.showProgress(`Sent ${progress()}. It goes on while this tab is open.`);
    /** @type {Report} */
    const report = await tally.send("Redrive", params, { parts: [rest()], results: () => [] });
    reports.push(report);
    sent += total(report, "records");
    if (sent > 0) tally.done = [progress()];
    tally.parts = new Set(sent < wanted ? [report.unrecorded ? `the rest of ${rest()}` : rest()] : []);
    if (report.unrecorded) tally.unknown.push(`${report.unrecorded}, which may repeat`);
    if (report.errorCode) throw new ApiError(report.errorMessage || "The redrive has failed.");
  }
  if (sent === 0 && counted > 0) throw new ApiError("The records were sent or deleted since the preview.");
  const fewer = sent < wanted ? ` The other ${count(wanted - sent)} were sent or deleted since the preview.` : "";
  const others = isExact
    ? fewer
    : `${skippedText(reports)} Dead letters that arrived after the preview stay for the next redrive.`;
  const repeats = reports.map((report) => report.repeats).filter(Boolean);
  const repeated = repeats.length > 0 ? ` These may have repeated: ${repeats.join(", and ")}.` : "";
  return { text: `Sent ${plural(sent, "record")} again.${others}${repeated}` };
}

/**
 * @param {string} group
 * @param {string} chosen a cause
 * @param {() => void} onEnd
 */
export function redrive(group, chosen, onEnd) {
  const choice = causeChoice();
  choice.value = chosen;
  /** @type {Parameters<typeof openChange>[2]} */
  const plan = async (basis) => {
    const cause = choice.value;
    /** @type {Report} */
    const planned = await call("CheckRedrive", { group, cause });
    const { otherLockSeconds, checkError, accepted } = planned;
    if (otherLockSeconds > 0)
      throw new ApiError(
        `Another redrive of this group is running. If it has died, try again in ${otherLockSeconds} s.`,
      );
    if (planned.isComplete && planned.counts.length === 0) throw new InputError("There are no such dead letters.");
    const topics = [...new Set(planned.counts.filter(({ records }) => records > 0).map(({ topic }) => topic))];
    const positionGroup = [group, "redrive", cause].filter(Boolean).join(".");
    await basis.need(
      rightToRedrive(group),
      onGroup("Read", positionGroup),
      ...topics.map((topic) => onTopic("Write", topic)),
    );
    if (checkError && accepted === 0) throw new ApiError(`The records would be refused by ${checkError}`);
    const partitions = await basis.partitions(...new Set([planned.topic, ...topics]));
    const ofLetters = partitions.filter(({ topic }) => topic === planned.topic);
    const scope = planned.isComplete
      ? { ends: planned.ends, unchecked: 0 }
      : await wholeTopic(planned, ofLetters, [...new Set([`${group}.redrive`, positionGroup])]);
    return {
      verb: `Send ${checkError ? `${count(accepted)} of ` : ""}${wantedText(planned, scope)}`,
      preview: redrivePreview(planned, scope),
      apply: (tally) => sendBack(tally, { group, cause }, planned, scope),
      ifUnknown: "The next redrive skips what was sent, and its preview names the records that may repeat.",
    };
  };
  openChange("Redrive dead letters", field("Cause", choice), plan, onEnd);
}
