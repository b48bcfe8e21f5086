// SPDX-License-Identifier: Apache-2.0
// The pages of the cluster and of one broker.

import { ApiError, call, checked } from "./api.js";
import { balancerSection } from "./balancer.js";
import { addHistories, trafficCards } from "./charts.js";
import { h, link, show } from "./dom.js";
import { atLeast, bytes, count, duration, plural, sum } from "./format.js";
import { clusterNotices, loadReports, NodeReport, nodeNotices } from "./health.js";
import { settingsTable } from "./settings.js";
import { numbers, Table, texts } from "./table.js";
import { brokerHistory } from "./history.js";
import { address, badge, meter, notice, section, stat } from "./widgets.js";

/** @typedef {import("./health.js").Broker} Broker */
/** @typedef {import("./page.js").Page} Page */
/** @typedef {ReturnType<NodeReport["directories"]>[number]} Directory */

/** @param {Broker} broker */
function brokerState({ report, fenced, stopping, decommissioned }) {
  if (decommissioned) {
    const replicas = sum(["ottla_leaders", "ottla_followers"].map((name) => report?.value(name) ?? Number.NaN));
    if (!report && fenced) return badge("warn", "Decommissioned, down");
    return replicas === 0 ? badge("plain", "Decommissioned") : badge("warn", "Decommissioning");
  }
  if (!report) return fenced ? badge("bad", "Down") : badge("warn", "Unknown");
  if (stopping) return badge("warn", "Stopping");
  return report.isReady ? badge("good", "Ready") : badge("warn", "Not ready");
}

/** @param {Directory[]} directories the fullest one is shown */
function diskUse(directories) {
  const shares = directories.flatMap(({ size, free }) => (size && free !== undefined ? [1 - free / size] : []));
  return shares.length ? [meter(Math.max(...shares)), `${Math.round(Math.max(...shares) * 100)}%`] : "–";
}

/** @param {NodeReport | undefined} report */
function uptime(report) {
  return Math.max(0, Date.now() / 1000 - (report?.value("process_start_time_seconds") ?? Number.NaN));
}

function brokerTable() {
  const metric = (/** @type {string} */ name) => (/** @type {Broker} */ broker) => broker.report?.value(name);
  /** @type {import("./table.js").Column<Broker>[]} */
  const columns = [
    {
      title: "Broker",
      sort: ({ id }) => id,
      cell: ({ id, rack, report }) => [
        link(`Broker ${id}`, "brokers", id),
        report?.value("ottla_active_controller") === 1 && badge("info", "Controller"),
        rack && badge("plain", rack),
      ],
    },
    { title: "State", cell: brokerState },
    {
      title: "Listeners",
      kind: "mono",
      cell: ({ endpoints }) => endpoints.map((one) => h("div", {}, address(one))),
    },
    numbers("Leaders", metric("ottla_leaders")),
    numbers("Data", metric("ottla_log_directory_used_bytes"), bytes),
    { title: "Disk", kind: "nowrap", cell: ({ report }) => diskUse(report?.directories() ?? []) },
    numbers("Memory", metric("process_resident_memory_bytes"), bytes),
    numbers("Uptime", ({ report }) => uptime(report), duration),
    texts("Version", ({ report }) => report?.series("ottla_build_info")[0]?.labels.version ?? "–"),
  ];
  return new Table(columns, { empty: "No broker has registered yet." });
}

/** As for the health check of the voters. */
const FETCH_OVERDUE_MS = 2500;
/** @type {Record<string, import("./widgets.js").Tone>} */
const ROLE_TONES = { Leader: "info", Follower: "plain" };

/** @typedef {{id: number, role: string, behind?: number, silent?: number}} Voter */

/** @returns {Promise<Voter[]>} */
async function loadQuorum() {
  const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }];
  const state = checked(checked(await call("DescribeQuorum", { topics })).topics[0].partitions[0]);
  /** @type {import("./api.js").Message[]} */
  const voters = state.currentVoters;
  const now = Math.max(...voters.map((voter) => voter.lastFetchTimestamp));
  const follower = (/** @type {number} */ fetched) => (now - fetched < FETCH_OVERDUE_MS ? "Follower" : "Unreachable");
  return voters.map(({ replicaId: id, logEndOffset: end, lastFetchTimestamp: fetched }) => ({
    id,
    role: id === state.leaderId ? "Leader" : follower(fetched),
    behind: end < 0 ? undefined : Math.max(0, state.highWatermark - end),
    silent: id === state.leaderId || fetched < 0 ? undefined : (now - fetched) / 1000,
  }));
}

/**
 * The cards for the topics that the user may describe. Internal ones are counted apart, as in the list of topics.
 * @param {[name: string, isInternal: boolean, partitions: number, factor: number, underReplicated: number][] | undefined} topics
 * @param {number | undefined} moving
 */
function topicCards(topics, moving) {
  const [own, internal] = [false, true].map((wanted) => topics?.filter(([, isInternal]) => isInternal === wanted));
  const total = (/** @type {typeof topics} */ some, /** @type {2 | 4} */ at) => some && sum(some.map((row) => row[at]));
  const weakInternal = total(internal, 4) ?? 0;
  return [
    stat("Topics", count(own?.length), link("Browse topics", "topics")),
    stat("Partitions", count(total(own, 2)), [
      `${count(total(own, 4))} under-replicated`,
      weakInternal > 0 && `, and ${count(weakInternal)} of internal topics`,
      Boolean(moving) && h("div", {}, `${count(moving)} being reassigned`),
    ]),
  ];
}

/** @param {Page} page */
export function overviewPage(page) {
  const identity = h("span", "muted mono");
  const health = h("div", "stack");
  const stats = h("div", "grid four");
  const traffic = h("div", "grid three");
  const brokers = brokerTable();
  /** @type {import("./table.js").Column<Voter>[]} */
  const columns = [
    { title: "Controller", sort: ({ id }) => id, cell: ({ id }) => `Node ${id}` },
    { title: "Role", cell: ({ role }) => badge(ROLE_TONES[role] ?? "bad", role) },
    numbers("Records behind", ({ behind }) => behind),
    numbers(
      "Last fetch",
      ({ silent }) => silent,
      (ago) => (ago === undefined ? "–" : `${duration(ago)} ago`),
    ),
  ];
  const quorum = new Table(columns, { empty: "This node knows no leader that could describe the quorum." });
  const quorumSection = section("Metadata quorum", quorum.element);
  let hasBalancer = false;
  const balancer = balancerSection(page, () => hasBalancer);
  page.render(
    "Overview",
    { actions: identity },
    health,
    stats,
    traffic,
    h("div", "actions", link("The last 24 hours", "history"), link("The busiest clients", "clients")),
    section("Brokers", brokers.element),
    quorumSection,
    balancer.element,
  );

  /** @type {boolean | undefined} */
  let hasController;
  const refreshQuorum = page.poll(
    async () => {
      if (hasController !== undefined && !quorumSection.hidden) quorum.update(hasController ? await loadQuorum() : []);
    },
    undefined,
    { parts: [quorum.element] },
  );
  page.poll(async () => {
    // A node that is starting or stopping tells its health, but lists no topics.
    const listing = call("Topics").catch(() => undefined);
    const [verdict, { local, brokers: all }, topics] = await Promise.all([call("Health"), loadReports(), listing]);
    show(identity, local.clusterId && `cluster ${local.clusterId}`);
    show(health, clusterNotices(verdict, local, all));
    const total = (/** @type {string} */ name) =>
      local.hasDetails ? sum(all.map(({ report }) => report?.value(name) ?? 0)) : undefined;
    show(
      stats,
      stat(
        "Brokers ready",
        `${all.filter(({ report }) => report?.isReady).length} of ${all.length}`,
        plural(total("ottla_connections"), "connection"),
      ),
      topicCards(topics, local.value("ottla_cluster_reassigning_partitions")),
      stat(
        "Data",
        atLeast(bytes(total("ottla_log_directory_used_bytes")), all.filter(({ report }) => !report).length),
        "with all replicas",
      ),
    );
    brokers.update(all);
    quorumSection.hidden = !local.hasDetails;
    const hadController = hasController;
    hasController = local.value("ottla_controller_known") === 1;
    if (hasController !== hadController) refreshQuorum();
    const hadBalancer = hasBalancer;
    hasBalancer = hasController && local.hasDetails && all.length > 1;
    if (hasBalancer !== hadBalancer) balancer.refresh();
  });
  page.poll(
    async (cluster) => {
      const results = await cluster.onAll("TopicStats");
      show(traffic, trafficCards(addHistories(results.map(({ result }) => result))));
      cluster.failures.clear(); // The health notices name those brokers.
    },
    undefined,
    { parts: [traffic] },
  );
}

/**
 * @param {Page} page
 * @param {string} id
 */
export function brokerPage(page, id) {
  const node = Number(id);
  const fencing = h("div", "stack");
  const health = h("div", "stack");
  const stats = h("div", "grid four");
  const traffic = h("div", "grid three");
  /** @type {import("./table.js").Column<Directory>[]} */
  const columns = [
    texts("Directory", ({ directory }) => directory, "mono name"),
    { title: "State", cell: ({ isOffline }) => (isOffline ? badge("bad", "Offline") : badge("good", "Online")) },
    numbers("Data", ({ used }) => used, bytes),
    numbers("Free", ({ free }) => free, bytes),
    { title: "Disk", kind: "nowrap", cell: (directory) => diskUse([directory]) },
  ];
  const directories = new Table(columns, { empty: "This needs the permission DESCRIBE on the cluster." });
  const settings = h("div");
  page.render(
    `Broker ${id}`,
    { parent: ["Overview", "overview"] },
    fencing,
    health,
    stats,
    traffic,
    section("Log directories", directories.element),
    section("History", brokerHistory(page, node)),
    section("Settings", settings),
  );
  settings.append(settingsTable(page, { resourceType: 4, resourceName: id }, node));
  const loadReport = async () => {
    const local = new NodeReport(await call("Node"));
    const broker = local.brokers.find((one) => one.id === node);
    if (!broker && node !== local.id) throw new ApiError(`There is no broker ${id}.`);
    const advice = [
      "It leads no partition. Read its log, and start it again. ",
      link("See what is affected", "overview"),
    ];
    show(fencing, broker?.fenced && notice("bad", `Broker ${id} is down or fenced`, advice));
    return node === local.id ? local : new NodeReport(await call("Node", {}, node));
  };
  page.poll(
    async () => {
      const report = await loadReport();
      const value = (/** @type {string} */ name) => report.value(name);
      show(health, nodeNotices(report));
      show(
        stats,
        stat("Leaders", count(value("ottla_leaders")), plural(value("ottla_followers"), "follower")),
        stat(
          "Connections",
          count(value("ottla_connections")),
          `${count(value("process_open_fds"))} of ${count(value("process_max_fds"))} descriptors`,
        ),
        stat("Memory", bytes(value("process_resident_memory_bytes")), "resident"),
        stat(
          "Uptime",
          duration(uptime(report)),
          report.hasDetails && plural(value("ottla_event_loop_stalls_total") ?? 0, "stall"),
        ),
      );
      directories.update(report.directories());
      const { history, brokers } = await call("TopicStats", {}, node);
      // The other brokers do not matter to this one's rates.
      const alone = brokers?.map((/** @type {number | null} */ seen) => seen && 1);
      show(traffic, trafficCards(addHistories([{ history, brokers: alone }])));
    },
    undefined,
    { parts: [health, stats, traffic, directories.element] },
  );
}
