// Checks what a page shows when its server is killed, or hangs. PAGE is the dashboard, and CUES signals its server.
import { launch, cue, check, equal, holds, shows, hides } from './driver.mjs';

const patience = 90000;
const browser = await launch();
const page = await browser.newPage();
const titled = pattern => page.waitForFunction(p => new RegExp(p).test(document.title), pattern, { timeout: patience });
const lostTitle = '^\\(no contact since \\d\\d:\\d\\d:\\d\\d\\) Overview';

async function hasVerdict() {
  await shows(page, '3 of 3 members', patience, 'main');
  await hides(page, 'No contact', patience);
  holds(await page.locator('#verdict .level').isVisible(), 'the verdict is hidden');
  await titled('^(?!\\(no contact)');
  holds(await page.evaluate(() => window.marked), 'the page was loaded again');
}

await page.goto(process.env.PAGE);
await page.evaluate(() => { window.marked = true; });
await check('the overview counts the members', hasVerdict);

for (const [trouble, cure] of [['kill', 'start'], ['stop', 'continue']]) {
  await check(`after ${trouble}, the page withdraws its verdict`, async () => {
    await cue(trouble);
    const began = Date.now();
    console.log(`note it took ${Math.round(await shows(page, 'No contact with this page', patience))} ms`);
    const text = await page.locator('main').innerText();
    holds(!/healthy|unchecked|no problems found|checks passed/i.test(text), 'it shows ' + text);
    const age = parseInt(await page.locator('#offline-for').innerText());
    holds(age >= (Date.now() - began) / 1000 - 3, `it calls its data ${age} s old after ${Date.now() - began} ms`);
    equal(await page.locator('#offline a:visible').count(), 3, 'links to the dashboards of the members');
    await titled(lostTitle);
  });
  await check(`after ${cure}, the page recovers by itself`, async () => {
    await cue(cure);
    await hasVerdict();
  });
}

await check('a quiet page keeps its verdict', async () => {
  const quiet = await browser.newPage();
  await quiet.goto(process.env.PAGE + 'tables');
  const lost = await quiet.locator('#offline').waitFor({ timeout: 25000 }).then(() => true, () => false);
  holds(!lost, 'it says that it has no contact');
});

await check('a tab in the background tells in its title', async () => {
  await page.evaluate(() => {
    Object.defineProperty(document, 'hidden', { value: true });
    document.dispatchEvent(new Event('visibilitychange'));
  });
  await cue('kill');
  await titled(lostTitle);
  await cue('start');
  await titled('^(?!\\(no contact)');
});

await browser.close();
