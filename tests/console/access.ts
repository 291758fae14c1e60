// A session ends with its password or its token.
import assert from "node:assert/strict";
import { card, newPage, open, press, row, sees } from "./browser";
import { Depot } from "./depot";
import { logIn, proxied } from "./doors";
import { inspectDialog } from "./failure";
import type { Tests } from "./scene";

export const access: Tests = {
  async "a new password ends the sessions of the old one, and a revoked token its own"(scene) {
    const { browser, page, programs } = scene;
    const node = await new Depot(programs).alone();
    const password = "the first of her passwords";
    await node.bash(`waybill user add anna --monitor '*' --password <<< '${password}'`);
    const token = (await node.bash("waybill user token anna --name console-kiosk")).trim();
    const [hers, kiosk] = [await newPage(browser, proxied), await newPage(browser, proxied)];
    await open(hers, node.origin);
    await logIn(hers, "anna", password);
    await card(hers, "Active alarms").waitFor();
    await open(kiosk, node.origin);
    await logIn(kiosk, "", token);
    await press(kiosk, "Log out anna"); // which leaves a token alone that somebody has typed in
    await sees(kiosk.getByRole("main"), "requires a login");
    await logIn(kiosk, "", token);
    await card(kiosk, "Active alarms").waitFor();

    const dialog = page.getByRole("dialog");
    await open(page, `${node.origin}/users/anna`);
    await press(page, "Set password …");
    await dialog.getByLabel("New password").fill("the second of her passwords");
    await sees(dialog, "logins with the old password end");
    await inspectDialog(scene, "set-password");
    await press(dialog, "Save");
    await sees(hers.getByRole("main"), "Your session has ended");
    await open(hers, node.origin);
    await sees(hers.getByRole("heading", { level: 1 }), "Log in");
    await sees(card(page, "Access"), "password, 1 token");
    assert.equal(await kiosk.evaluate(async () => (await fetch("/v1/session")).status), 200);

    await press(row(page, "console-kiosk"), "Revoke …");
    await press(dialog, "Revoke");
    await sees(kiosk.getByRole("main"), "Your session has ended");
    await Promise.all([hers.close(), kiosk.close()]);
  },
};
