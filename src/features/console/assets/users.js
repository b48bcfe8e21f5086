// SPDX-License-Identifier: Apache-2.0
// The SCRAM users, and the dialogs that add one, change its password and delete it.

import { call, checked } from "./api.js";
import { h } from "./dom.js";
import { InputError } from "./input.js";
import { Table, texts } from "./table.js";
import { badge, button, definitions, field, notice, openChange, openForm, rowButton, typedName } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./page.js").Page} Page */

const MECHANISMS = ["Unknown", "SCRAM-SHA-256", "SCRAM-SHA-512"];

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
 * @param {Page} page
 * @param {string | undefined} user
 * @param {() => void} done
 */
function editUser(page, user, done) {
  const name = h("input", { required: true, value: user, autocomplete: "off", autocapitalize: "none" });
  const [password, repeated] = [0, 1].map(() =>
    h("input", { required: true, type: "password", autocomplete: "new-password" }),
  );
  const fields = [
    !isSecureContext &&
      notice("warn", "This connection is not encrypted", "Set ottla.https.listener to protect passwords."),
    !user && field("Name", name),
    field("Password", password),
    field("Password again", repeated),
  ];
  openChange(user ? `New password for ${user}` : "New user", fields, async () => {
    const change = { name: user ?? name.value, password: password.value };
    if (repeated.value !== change.password) throw new InputError("The passwords differ.");
    if (!user && /^User:|^\s|\s$/.test(change.name))
      throw new InputError("Write the name without User: and without spaces around it.");
    if (!user && (await loadUsers()).some((one) => one.user === change.name))
      throw new InputError("This user exists already.");
    const preview = [
      definitions([
        ["User", change.name],
        ["Mechanisms", MECHANISMS.slice(1).join(", ")],
      ]),
      h("p", "muted", user ? "New connections need the new password at once." : "Its ACLs decide what it may do."),
      ownUserWarning(page, change.name),
    ];
    return { verb: "Save", preview, apply: () => call("SetUser", change).finally(done) };
  });
}

/**
 * @param {Page} page
 * @param {string} name
 * @param {() => void} done
 */
function deleteUser(page, name, done) {
  const typed = typedName("Type its name to confirm", name);
  const consequence = h("p", {}, "It can no longer log in. Its open connections, ACLs and quotas stay.");
  openForm(`Delete ${name}?`, [consequence, ownUserWarning(page, name), typed.element], "Delete", async () => {
    typed.check();
    await call("DeleteUser", { name }).finally(done);
  });
}

/** @param {Page} page */
export function usersPage(page) {
  /** @type {import("./table.js").Column<Message>[]} */
  const columns = [
    texts("User", ({ user }) => user, "name strong"),
    {
      title: "Mechanisms",
      kind: "wide",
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
  if (page.session.mayWrite) columns.push({ title: "", cell: actions });
  const table = new Table(columns, {
    empty: "There are no SCRAM users.",
    filter: ["Filter users", ({ user }) => user],
  });
  page.render(
    "Users",
    { actions: page.session.mayWrite && button("New user", () => editUser(page, undefined, refresh), "primary") },
    table.element,
  );
  const refresh = page.poll(async () => table.update(await loadUsers()), 30_000);
}
