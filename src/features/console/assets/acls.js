// SPDX-License-Identifier: Apache-2.0
// The list of ACLs, and the dialogs that add, change and delete one.

import { ApiError, call, checked } from "./api.js";
import { openChange } from "./change.js";
import { h } from "./dom.js";
import { InputError } from "./input.js";
import { ALTER_CLUSTER, offer } from "./rights.js";
import { Table, texts } from "./table.js";
import { badge, button, definitions, field, notice, rowButton, select } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./page.js").Page} Page */

const [NEW_PART, OLD_PART] = ["the new ACL", "the deletion of the old ACL"];
const SECURITY_DISABLED = 54;
const BROKER_SETTINGS = 4;
const RESOURCES = ["Unknown", "Any", "Topic", "Group", "Cluster", "Transactional id", "Delegation token", "User"];
const OPERATIONS =
  "Unknown Any All Read Write Create Delete Alter Describe ClusterAction DescribeConfigs AlterConfigs IdempotentWrite CreateTokens DescribeTokens TwoPhaseCommit".split(
    " ",
  );

const [DENY, ALLOW] = [2, 3];
const [LITERAL, PREFIXED] = [3, 4];
const [TOPIC, CLUSTER] = [2, 4];
/** @type {Record<number, string>} the operations besides All that mean something for a type of resource */
const OPERATIONS_ON = {
  2: "Read Write Create Delete Alter Describe DescribeConfigs AlterConfigs",
  3: "Read Delete Describe DescribeConfigs AlterConfigs",
  4: "Describe Create Alter ClusterAction DescribeConfigs AlterConfigs IdempotentWrite",
  5: "Write Describe TwoPhaseCommit",
  6: "Describe",
  7: "CreateTokens DescribeTokens",
};
const NEW_ACL = {
  principal: "",
  host: "*",
  permissionType: ALLOW,
  resourceType: TOPIC,
  resourceName: "",
  patternType: LITERAL,
};

/** @param {Message} acl */
function sentence({ permissionType, principal, operation, resourceType, resourceName, patternType, host }) {
  const type = RESOURCES[resourceType].toLowerCase();
  const named = resourceName === "*" ? `every ${type}` : `${type} "${resourceName}"`;
  const resource = patternType === PREFIXED ? `every ${type} that starts with "${resourceName}"` : named;
  return `${permissionType === ALLOW ? "Allow" : "Deny"} ${OPERATIONS[operation]} on ${resource} for ${principal} from ${host === "*" ? "any host" : host}`;
}

/**
 * Brokers store an ACL that can never match, so this refuses it.
 * @param {Message} acl
 */
function validate({ principal, resourceType, resourceName, patternType }) {
  const isList = (/** @type {string} */ name) => name !== "*" && !name.includes("=") && /[,;*]/.test(name);
  if (!/^User:\S/.test(principal) || /[,; ]User:/.test(principal) || isList(principal.slice("User:".length)))
    throw new InputError("The principal must be one user, like User:alice, or User:* for all.");
  if (principal.includes("=") && /^User:\/|[,=] | [,=]/.test(principal.replace(/\\./g, "_")))
    throw new InputError("Write the subject of a certificate like CN=a,OU=b, without spaces between its parts.");
  const isWildcard = resourceName === "*" && patternType === LITERAL;
  if (!isWildcard && resourceName.endsWith("*"))
    throw new InputError('For a prefix, choose the pattern "Prefix" and leave out the *.');
  const isInvalidTopic = !isWildcard && resourceType === TOPIC && !/^[\w.-]{1,249}$/.test(resourceName);
  if (resourceName === "" || isList(resourceName) || isInvalidTopic)
    throw new InputError(`"${resourceName}" is not the name of one ${RESOURCES[resourceType].toLowerCase()}.`);
}

/**
 * @param {import("./change.js").Tally} tally
 * @param {Message} acl
 */
function deleteAcl(tally, { resourceType, resourceName, patternType, principal, host, operation, permissionType }) {
  const filter = {
    resourceTypeFilter: resourceType,
    resourceNameFilter: resourceName,
    patternTypeFilter: patternType,
    principalFilter: principal,
    hostFilter: host,
    operation,
    permissionType,
  };
  const results = (/** @type {Message} */ { filterResults: [result] }) => {
    if (checked(result).matchingAcls.length === 0) throw new ApiError("This ACL does not exist any more.");
    return result.matchingAcls;
  };
  return tally.send("DeleteAcls", { filters: [filter] }, { parts: [OLD_PART], results });
}

/** @returns {Promise<Message[] | undefined>} nothing if the cluster has no authorizer */
async function loadAcls() {
  const any = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
  const response = await call("DescribeAcls", {
    ...any,
    resourceNameFilter: null,
    principalFilter: null,
    hostFilter: null,
  });
  if (response.errorCode === SECURITY_DISABLED) return undefined;
  return checked(response).resources.flatMap((/** @type {Message} */ { acls, ...resource }) =>
    acls.map((/** @type {Message} */ acl) => ({ ...resource, ...acl })),
  );
}

/**
 * @param {Page} page
 * @param {Message[]} acls
 */
function lockoutWarning({ session }, ...acls) {
  const own = ["User:*", `User:${session.user || "ANONYMOUS"}`];
  const isRisky = acls.some(({ resourceType, principal }) => resourceType === CLUSTER && own.includes(principal));
  return (
    isRisky &&
    notice("warn", "This affects your own access to the cluster", "Without Alter on the cluster, you cannot undo it.")
  );
}

/**
 * @typedef {object} Access
 * @property {Message[]} acls all of them
 * @property {boolean | undefined} allowsWithoutAcls allow.everyone.if.no.acl.found, unless it cannot be read
 */

/** @returns {Promise<boolean | undefined>} */
async function readAllowsWithoutAcls() {
  try {
    const node = (await call("Metadata", { topics: [] })).brokers[0].nodeId;
    const configurationKeys = ["allow.everyone.if.no.acl.found"];
    const resources = [{ resourceType: BROKER_SETTINGS, resourceName: String(node), configurationKeys }];
    const { value } = checked((await call("DescribeConfigs", { resources }, node)).results[0]).configs[0];
    return typeof value === "string" ? value === "true" : undefined;
  } catch {
    return undefined;
  }
}

/**
 * The same rules as those of `ottla acl remove`, in src/security/acl_removal.cc.
 * @param {Access} access
 * @param {Message} removed
 * @param {Message[]} added
 */
function widerAccessWarning({ acls, allowsWithoutAcls }, removed, ...added) {
  const title = "This can widen access";
  if (removed.permissionType === DENY)
    return notice("warn", title, "Without this Deny, any ACL that allows the operation takes effect.");
  const covers = (/** @type {Message} */ { resourceType, resourceName, patternType }) =>
    resourceType === removed.resourceType &&
    (patternType === PREFIXED
      ? removed.resourceName.startsWith(resourceName)
      : resourceName === "*" || (resourceName === removed.resourceName && removed.patternType === LITERAL));
  const staying = [...acls.filter((acl) => sentence(acl) !== sentence(removed)), ...added];
  if (allowsWithoutAcls === false || staying.some(covers)) return undefined;
  const condition = `${allowsWithoutAcls ? "Since" : "If"} allow.everyone.if.no.acl.found is true`;
  return notice(
    "warn",
    title,
    `This is the resource's last ACL. ${condition}, everyone may then do everything with it.`,
  );
}

/** @param {Message} acl the first values */
function aclForm(acl) {
  const inputs = {
    principal: h("input", { required: true, placeholder: "User:alice" }),
    permissionType: select([
      [ALLOW, "Allow"],
      [DENY, "Deny"],
    ]),
    resourceType: select(Object.keys(OPERATIONS_ON).map((type) => [type, RESOURCES[Number(type)]])),
    resourceName: h("input", { required: true, placeholder: "A name, or * for all" }),
    patternType: select([
      [LITERAL, "Exact name"],
      [PREFIXED, "Prefix"],
    ]),
    operation: select([]),
    host: h("input", { required: true }),
  };
  for (const [name, input] of Object.entries(inputs)) input.value = acl[name];
  const { resourceType, resourceName, patternType, operation } = inputs;
  const update = () => {
    const type = Number(resourceType.value);
    const chosen = OPERATIONS[operation.value || acl.operation];
    const names = [...OPERATIONS_ON[type].split(" "), "All"];
    operation.replaceChildren(
      ...names.map((name) => h("option", { value: OPERATIONS.indexOf(name), selected: name === chosen }, name)),
    );
    if (type === CLUSTER) [resourceName.value, patternType.value] = ["kafka-cluster", String(LITERAL)];
    else if (resourceName.disabled) resourceName.value = "";
    resourceName.disabled = patternType.disabled = type === CLUSTER;
  };
  resourceType.addEventListener("change", update);
  update();
  const fields = [
    h("div", "pair", field("Principal", inputs.principal), field("Permission", inputs.permissionType)),
    h("div", "pair", field("Resource type", resourceType), field("Operation", operation)),
    h("div", "pair", field("Resource name", resourceName), field("Pattern", patternType)),
    field("Host", inputs.host),
  ];
  /** @returns {Message} */
  const read = () =>
    Object.fromEntries(
      Object.entries(inputs).map(([name, input]) => [
        name,
        input instanceof HTMLSelectElement ? Number(input.value) : input.value.trim(),
      ]),
    );
  return { fields, read };
}

/**
 * The new ACL is added before the old one is deleted, so there is no moment without either.
 * @param {Page} page
 * @param {import("./change.js").Basis} basis
 * @param {Message | undefined} old
 * @param {Message | undefined} added
 * @returns {Promise<import("./change.js").Change>}
 */
async function planAcls(page, basis, old, added) {
  await basis.need(ALTER_CLUSTER);
  const allowsWithoutAcls = old && (await readAllowsWithoutAcls());
  const { hasOld, hasAdded, warning } = await basis.read(
    "The list of ACLs",
    async () => {
      const acls = (await loadAcls()) ?? [];
      const [hasOld, hasAdded] = [old, added].map((one) => one && acls.some((acl) => sentence(acl) === sentence(one)));
      const warning = old && widerAccessWarning({ acls, allowsWithoutAcls }, old, ...(added ? [added] : []));
      return { hasOld, hasAdded, warning };
    },
    ({ warning, ...rest }) => [rest, warning?.textContent],
  );
  if (old && !hasOld) throw new InputError("This ACL does not exist any more.");
  if (hasAdded) throw new InputError("This ACL exists already.");
  const request = { creations: added ? [{ ...added, resourcePatternType: added.patternType }] : [] };
  if (added) checked((await call("CheckCreateAcls", request)).results[0]);
  const lines = [...(added ? [["Add", sentence(added)]] : []), ...(old ? [["Delete", sentence(old)]] : [])];
  return {
    verb: added ? "Save" : "Delete",
    parts: [...(added ? [NEW_PART] : []), ...(old ? [OLD_PART] : [])],
    preview: [definitions(lines), lockoutWarning(page, ...[old, added].filter((acl) => acl !== undefined)), warning],
    apply: async (tally) => {
      if (added) await tally.send("CreateAcls", request, { parts: [NEW_PART], results: (all) => all.results });
      if (old) await deleteAcl(tally, old);
      return { text: `The ACL was ${old && added ? "replaced" : old ? "deleted" : "added"}.` };
    },
  };
}

/**
 * @param {Page} page
 * @param {Message | undefined} old
 * @param {() => void} onEnd
 */
function editAcl(page, old, onEnd) {
  const { fields, read } = aclForm(old ?? NEW_ACL);
  const plan = (/** @type {import("./change.js").Basis} */ basis) => {
    const acl = read();
    if (!acl.principal.includes(":")) acl.principal = `User:${acl.principal}`;
    validate(acl);
    return planAcls(page, basis, old, acl);
  };
  openChange(old ? "Edit ACL" : "New ACL", fields, plan, onEnd);
}

/**
 * @param {Page} page
 * @param {Message} acl
 * @param {() => void} onEnd
 */
function aclButtons(page, acl, onEnd) {
  const actions = {
    Edit: () => editAcl(page, acl, onEnd),
    Delete: () => openChange("Delete an ACL", null, (basis) => planAcls(page, basis, acl, undefined), onEnd),
  };
  const buttons = Object.entries(actions).map(([verb, click]) => rowButton(verb, sentence(acl), click));
  return offer(page, ALTER_CLUSTER, h("div", "row-actions", buttons));
}

/** @param {Page} page */
export function aclsPage(page) {
  /** @type {import("./table.js").Column<Message>[]} */
  const columns = [
    texts("Principal", ({ principal }) => principal, "name strong"),
    texts(
      "Operation",
      ({ operation }) => OPERATIONS[operation],
      "",
      ({ operation, permissionType }) =>
        permissionType === ALLOW
          ? badge("good", `Allow ${OPERATIONS[operation]}`)
          : badge("bad", `Deny ${OPERATIONS[operation]}`),
    ),
    texts(
      "Resource",
      ({ resourceType, resourceName }) => `${RESOURCES[resourceType]} ${resourceName}`,
      "name",
      ({ resourceType, resourceName, patternType }) => [
        h("span", "muted", `${RESOURCES[resourceType]} `),
        h("span", "mono", resourceName),
        patternType === PREFIXED && badge("plain", "Prefix"),
      ],
    ),
    texts("Host", ({ host }) => host, "mono name"),
  ];
  if (page.session.mayWrite) columns.push({ title: "", cell: (acl) => aclButtons(page, acl, refresh) });
  const table = new Table(columns, {
    empty: "",
    filter: ["Filter by principal or resource", ({ principal, resourceName }) => `${principal} ${resourceName}`],
  });
  const add = button("New ACL", () => editAcl(page, undefined, refresh), "primary");
  page.render("ACLs", { actions: offer(page, ALTER_CLUSTER, h("span", {}, add)) }, table.element);
  const refresh = page.poll(async () => {
    const acls = await loadAcls();
    add.hidden = !acls;
    table.options.empty = acls
      ? "There are no ACLs."
      : "This cluster has no authorizer, so every client may do everything. Set authorizer.class.name to use ACLs.";
    table.update(acls ?? []);
  }, 30_000);
}
