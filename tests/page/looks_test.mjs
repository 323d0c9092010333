// Every view, on a desk and on a phone: what axe finds, and what leaves the screen. With OVERWATCH_PAGE_ALL in both themes, with
// pictures for people.
import { deepStrictEqual, ok } from "node:assert";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

import { until } from "./shop.mjs";
import { axe, look, open, person, Site } from "./site.mjs";
import { viewsOf } from "./views.mjs";

const everything = Boolean(process.env.OVERWATCH_PAGE_ALL);
const pictures = everything && process.argv[4];
if (pictures) mkdirSync(pictures, { recursive: true });

const site = await Site.start();
const here = await site.fill();
const { usual, others } = viewsOf(here);
const views = { ...usual, ...(everything && others) };
const screens = [
  ["desk", { viewport: { width: 1440, height: 900 } }],
  ["phone", { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true }],
];

for (const colorScheme of ["light", "dark"])
  for (const [screen, options] of screens) {
    const isUsual = (colorScheme === "light") === (screen === "desk"); // each of the four once
    if (!isUsual && !everything) continue;
    test(`${colorScheme}, ${screen}`, async () => {
      const ann = await person({ ...options, colorScheme, bypassCSP: true }); // for axe, which is no part of the page
      const page = await open(ann, site);
      await page.evaluate(axe); // views change without a new document
      const found = [];
      for (const [name, hash] of Object.entries(views)) {
        await look(page, site, hash);
        if (pictures) await page.screenshot({ path: join(pictures, `${name}-${colorScheme}-${screen}.png`), fullPage: true });
        const wide = await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);
        if (wide > 0) found.push(`${name}: ${wide} px wider than the screen`);
        const top = (await page.locator("main h1").first().boundingBox()).y + (await page.evaluate(() => scrollY));
        if (top > 120) found.push(`${name}: the heading starts ${top} px below the top`);
        const { violations } = await page.evaluate(() => window.axe.run(document, { resultTypes: ["violations"] }));
        for (const x of violations)
          if (["serious", "critical"].includes(x.impact))
            found.push(`${name}: ${x.id}, ${x.help}: ${x.nodes.slice(0, 3).map((y) => y.html.slice(0, 160)).join(" | ")}`);
      }
      deepStrictEqual(found, []);
      deepStrictEqual(ann.problems, []);
      await ann.close();
    });
  }

test("on a phone, the views are in a menu", async () => {
  const ann = await person(screens[1][1]);
  const page = await open(ann, site);
  const workflows = page.getByRole("navigation", { name: "Views" }).getByRole("link", { name: "Workflows" });
  await page.getByRole("button", { name: "Menu" }).tap();
  await workflows.tap();
  await page.getByRole("link", { name: "release 7" }).waitFor();
  await workflows.waitFor({ state: "hidden" });
  await ann.close();
});

test("the first content waits for no script", async () => {
  const ann = await person();
  await ann.route("**/*.js", (route) => route.abort());
  const page = await open(ann, site);
  await page.locator("header").getByText("Overwatch").waitFor();
  const first = await until(() => page.evaluate(() => performance.getEntriesByName("first-contentful-paint")[0]?.startTime));
  process.stdout.write(`# first content after ${Math.round(first)} ms\n`);
  ok(first > 0);
  await ann.close();
});
