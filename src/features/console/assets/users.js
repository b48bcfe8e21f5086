// SPDX-License-Identifier: Apache-2.0
// The SCRAM users, and the dialogs that add one, change its password and delete it.

import { call, checked } from "./api.js";
import { openChange } from "./change.js";
import { h } from "./dom.js";
import { plural } from "./format.js";
import { InputError } from "./input.js";
import { ALTER_CLUSTER, offer } from "./rights.js";
import { Table, texts } from "./table.js";
import { badge, button, definitions, field, notice, rowButton } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./page.js").Page} Page */

const MECHANISMS = ["Unknown", "SCRAM-SHA-256", "SCRAM-SHA-512"];
const NEW_CREDENTIALS = [1, 2].map((mechanism) => ({ mechanism, iterations: 4096 }));
const RESOURCE_NOT_FOUND = 91;
const MAX_TEXT_BYTES = 32_000;

/** @returns {Promise<Message[]>} */
async function loadUsers() {
  return checked(await call("DescribeUserScramCredentials", { users: null })).results;
}

/**
 * @param {Page} page
 * @param {string} name
 */
function ownUserWarning({ session }, name) {
  return session.user === name && notice("warn", "This is your own user", "Your session ends with the change.");
}

/**
 * @param {import("./change.js").Basis} basis
 * @param {string} name
 * @returns {Promise<Message[]>} the mechanisms with their iterations
 */
async function readCredentials(basis, name) {
  await basis.need(ALTER_CLUSTER);
  const filter = { users: [{ name }] };
  await basis.pin("The user", "DescribeUserScramCredentials", filter);
  return basis.read("The user", async () => {
    const [found] = checked(await call("DescribeUserScramCredentials", filter)).results;
    return found.errorCode === RESOURCE_NOT_FOUND ? [] : checked(found).credentialInfos;
  });
}

/**
 * @param {string} name
 * @param {Message[]} credentials
 */
function userSummary(name, credentials) {
  const lines = credentials.map((one) => [MECHANISMS[one.mechanism], plural(one.iterations, "iteration")]);
  return definitions([["User", name], ...lines]);
}

/** @param {Message[]} credentials */
function byMechanism(credentials) {
  return { parts: credentials.map(({ mechanism }) => MECHANISMS[mechanism]), results: (/** @type {any} */ all) => all };
}

/**
 * A new password keeps the user's mechanisms and iterations.
 * @param {Page} page
 * @param {string | undefined} user
 * @param {() => void} onEnd
 */
function editUser(page, user, onEnd) {
  const nameInput = h("input", { required: true, value: user, autocomplete: "off", autocapitalize: "none" });
  const [passwordInput, repeated] = [0, 1].map(() =>
    h("input", { required: true, type: "password", autocomplete: "new-password" }),
  );
  const fields = [
    !isSecureContext &&
      notice("warn", "This connection is not encrypted", "Set ottla.https.listener to protect passwords."),
    !user && field("Name", nameInput),
    field("Password", passwordInput),
    field("Password again", repeated),
  ];
  /** @type {Parameters<typeof openChange>[2]} */
  const plan = async (basis) => {
    const [name, password] = [user ?? nameInput.value, passwordInput.value];
    if (repeated.value !== password) throw new InputError("The passwords differ.");
    if ([name, password].some((text) => new TextEncoder().encode(text).length > MAX_TEXT_BYTES))
      throw new InputError(`A name or a password has at most ${plural(MAX_TEXT_BYTES, "byte")}.`);
    if (!user && /^User:|^\s|\s$/.test(name))
      throw new InputError("Write the name without User: and without spaces around it.");
    const present = await readCredentials(basis, name);
    if (!user && present.length > 0) throw new InputError("This user exists already.");
    if (user && present.length === 0) throw new InputError("This user does not exist any more.");
    const credentials = user ? present : NEW_CREDENTIALS;
    const preview = [
      userSummary(name, credentials),
      h("p", "muted", user ? "New connections need the new password at once." : "Its ACLs decide what it may do."),
      ownUserWarning(page, name),
    ];
    return {
      verb: "Save",
      preview,
      ifUnknown: "To be sure of the password, set it again.",
      apply: async (tally) => {
        await tally.send("SetUser", { name, password, credentials }, byMechanism(credentials));
        return { text: user ? `The user ${name} has the new password.` : `The user ${name} was created.` };
      },
    };
  };
  openChange(user ? `New password for ${user}` : "New user", fields, plan, onEnd);
}

/**
 * @param {Page} page
 * @param {string} name
 * @param {() => void} onEnd
 */
function deleteUser(page, name, onEnd) {
  /** @type {Parameters<typeof openChange>[2]} */
  const plan = async (basis) => {
    const credentials = await readCredentials(basis, name);
    if (credentials.length === 0) throw new InputError("This user does not exist any more.");
    const consequence = h("p", {}, "It can no longer log in. Its open connections, ACLs and quotas stay.");
    return {
      verb: "Delete",
      preview: [userSummary(name, credentials), consequence, ownUserWarning(page, name)],
      confirmation: ["Type its name to confirm", name],
      apply: async (tally) => {
        await tally.send("DeleteUser", { name, credentials }, byMechanism(credentials));
        return { text: `The user ${name} was deleted.` };
      },
    };
  };
  openChange(`Delete ${name}`, null, plan, onEnd);
}

/** @param {Page} page */
export function usersPage(page) {
  /** @type {import("./table.js").Column<Message>[]} */
  const columns = [
    texts("User", ({ user }) => user, "name strong"),
    {
      title: "Mechanisms",
      cell: ({ credentialInfos }) =>
        credentialInfos.map((/** @type {Message} */ { mechanism }) => badge("plain", MECHANISMS[mechanism])),
    },
  ];
  const actions = (/** @type {Message} */ { user }) =>
    h(
      "div",
      "row-actions",
      rowButton("Change password", user, () => editUser(page, user, refresh)),
      rowButton("Delete", user, () => deleteUser(page, user, refresh)),
    );
  if (page.session.mayWrite) columns.push({ title: "", cell: (user) => offer(page, ALTER_CLUSTER, actions(user)) });
  const table = new Table(columns, {
    empty: "There are no SCRAM users.",
    filter: ["Filter users", ({ user }) => user],
  });
  const add = button("New user", () => editUser(page, undefined, refresh), "primary");
  page.render("Users", { actions: offer(page, ALTER_CLUSTER, add) }, table.element);
  const refresh = page.poll(async () => table.update(await loadUsers()), 30_000);
}
