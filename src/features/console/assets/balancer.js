// SPDX-License-Identifier: Apache-2.0
// The balancer's goals and moves, on the overview.

import { call, checked } from "./api.js";
import { h, link } from "./dom.js";
import { byteRate, bytes } from "./format.js";
import { numbers, Table, texts } from "./table.js";
import { badge, section } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./table.js").Column<Message>[]} Columns */

/** @param {Message} goal */
function goalState({ isEnabled, running, planned, blocked, waiting, uneven }) {
  if (!isEnabled) return badge("plain", "Off");
  if (running > 0) return [badge("info", "Moving"), " ", blocked];
  if (blocked) return [badge("warn", "Blocked"), " ", blocked];
  if (waiting) return [badge("plain", "Waiting"), " ", waiting];
  if (uneven && planned === 0) return [badge("plain", "Uneven"), " ", uneven];
  return planned > 0 ? badge("info", "Moving") : badge("good", "Reached");
}

/**
 * @param {import("./page.js").Page} page
 * @param {() => boolean} isWanted
 */
export function balancerSection(page, isWanted) {
  /** @type {Columns} */
  const goalColumns = [
    { title: "Goal", cell: ({ name }) => name },
    { title: "State", kind: "name", cell: goalState },
    numbers("Running", ({ running }) => running),
    numbers("Planned", ({ planned }) => planned),
    numbers("Left", ({ bytesLeft }) => bytesLeft, bytes),
  ];
  /** @type {Columns} */
  const moveColumns = [
    {
      title: "Partition",
      kind: "name",
      cell: ({ topic, partition }) => link(`${topic}-${partition}`, "topics", topic),
    },
    texts("Brokers", ({ from, to }) => `${from} → ${to}`, "nowrap"),
    texts("Goal", ({ goal }) => goal),
    texts("State", ({ isRunning }) => (isRunning ? "Running" : "Planned")),
    numbers("Left", ({ bytesLeft }) => bytesLeft, bytes),
  ];
  /** @type {Columns} */
  const loadColumns = [
    { title: "Load of broker", cell: ({ brokerId }) => brokerId },
    numbers("Stored", ({ stored }) => stored, bytes),
    numbers("Sustained writes", ({ written }) => written, byteRate),
    numbers("Sustained client traffic", ({ served }) => served, byteRate),
  ];
  const loads = new Table(loadColumns, { empty: "" });
  const goals = new Table(goalColumns, { empty: "" });
  const moves = new Table(moveColumns, { empty: "" });
  const element = section("Balancer", h("div", "stack", goals.element, loads.element, moves.element));
  element.hidden = true;
  const load = async () =>
    checked(await call("ListPartitionReassignments", { topics: [], ottlaBalancer: true })).ottlaBalancer;
  const unlessShown = (/** @type {Error} */ error) => (element.hidden ? undefined : Promise.reject(error));
  const refresh = page.poll(
    async () => {
      /** @type {{mode: string, goals: Message[], moves: Message[], loads?: Message[], uneven?: string} | undefined} */
      const status = isWanted() ? await load().catch(unlessShown) : undefined;
      element.hidden = !status?.mode;
      if (!status?.mode) return;
      const enabled = status.moves.filter((move) => status.goals.find(({ name }) => name === move.goal)?.isEnabled);
      goals.update(status.goals.map((goal) => ({ ...goal, uneven: goal.name === "balance" && status.uneven })));
      loads.update(status.loads ?? []);
      loads.element.hidden = !status.loads?.length;
      moves.update(enabled);
      moves.element.hidden = enabled.length === 0;
    },
    undefined,
    { parts: [element] },
  );
  return { element, refresh };
}
