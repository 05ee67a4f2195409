// Keeps every page of the dashboard at ADMIN open. Each line of the input is a step of live_test.go, and is answered
// with one line. HQUORUM is the binary, and SERVERS has the addresses of HBase's servers.
// @ts-check
import { execFile } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { launch, check, equal, holds } from './driver.mjs';

/** @typedef {import('playwright-core').Page} Page */
/** @typedef {{name: string, shows?: Record<string, string>, quietMs?: number, travels?: boolean}} Step */

const { ADMIN = '', HQUORUM = '', SERVERS = '' } = process.env;
const paths = [
  '', 'doctor', 'table?name=orders', 'incident', 'servers', 'timeline', 'tables?q=ord', 'replication', 'sessions',
  'quorum', 'znodes?path=/hbase/rs', 'others', 'znodes?path=/hbase/table/orders', 'sessions?role=client',
  ...SERVERS.split(' ').map(address => 'server?name=' + address),
];
const patience = 120000;
const browser = await launch();
/** @type {string[]} */
const faults = [];

/**
 * Loads a page, and waits for its stream.
 * @param {Page} page
 * @param {string} path
 */
async function load(page, path) {
  await page.goto(`http://${ADMIN}/${path}`, { timeout: patience });
  await page.locator('#live[data-state=live]').waitFor({ timeout: patience });
  await page.locator('[data-deferred]').waitFor({ state: 'detached', timeout: patience });
}

/**
 * Opens a page that must never be loaded again, or lose its server. Each has a context, and so connections, of its own.
 * @param {string} path
 * @returns {Promise<Page>}
 */
async function open(path) {
  const page = await browser.newPage({ reducedMotion: 'reduce' });
  await load(page, path);
  page.on('pageerror', e => faults.push(`/${path}: ${e.message}`));
  page.on('load', () => faults.push(`/${path} was loaded again`));
  await page.exposeFunction('told', (/** @type {string} */ words) => {
    if (words.includes('not connected')) faults.push(`/${path} said "${words}"`);
  });
  await page.locator('#live').evaluate(el => {
    new MutationObserver(() => Reflect.get(window, 'told')(el.textContent)).observe(el, { attributes: true });
  });
  return page;
}

/** @type {(text: string) => string} */
const timeless = text => text.replace(/(\d[\d.]* (of \d+ )?(ms|s|min|h)\b ?)+/g, 'A WHILE ');

/**
 * Returns the text of each card, without what changes with every heartbeat or second.
 * @param {Page} page
 * @returns {Promise<string[]>}
 */
const cardsOf = page => page.locator('[data-hash]').evaluateAll(cards => cards.map(card => {
  const copy = /** @type {Element} */ (card.cloneNode(true));
  const measured = ['Last heartbeat', 'Longest silence', 'Requests', 'Lag', 'Flush', 'Disk free'];
  const ticking = ['.axis', '.lane figcaption', '.scale', '.period', '.verdicts-legend', '#markdown', '#incident .remarks'];
  for (const el of copy.querySelectorAll([...ticking, ...measured.map(m => `[data-label="${m}"]`)].join())) el.remove();
  for (const el of copy.querySelectorAll('time')) el.textContent = el.closest('#census, #chart, #incident') ? '' : el.dateTime;
  return card.id + ': ' + (copy.textContent ?? '').replace(/\s+/g, ' ');
})).then(all => all.map(timeless));

/**
 * Repeats a check until it passes, and fails with its last error if it does not.
 * @param {() => Promise<void>} act
 */
async function eventually(act) {
  for (const end = Date.now() + patience; ; await sleep(1000)) {
    try {
      return await act();
    } catch (e) {
      if (Date.now() > end) throw e;
    }
  }
}

/**
 * Returns a command's answer. An exit code that stands for findings is no failure.
 * @param {string} name
 * @returns {Promise<any>}
 */
async function command(name) {
  const { stdout } = await promisify(execFile)(HQUORUM, [name, '--admin', ADMIN, '-o', 'json']).catch(failed => failed);
  return JSON.parse(stdout);
}

/** @type {Record<string, Page>} */
const pages = {};
for (const path of paths) pages[path] = await open(path);
const fresh = await browser.newPage({ reducedMotion: 'reduce' });

/** @type {(path: string, selector: string) => Promise<string[]>} */
const texts = async (path, selector) =>
  (await pages[path].locator(selector).allTextContents()).map(text => text.replace(/\s+/g, ' ').trim());

async function agreesWithCommands() {
  const doctor = await command('doctor');
  /** @type {(rules: string[]) => string} */
  const listed = rules => [...new Set(rules)].sort().join();
  const shown = await texts('doctor', '.findings .why > .dim > code, .findings .consequences code.dim');
  equal(listed(shown), listed(doctor.rows.map((/** @type {{rule: string}} */ r) => r.rule)), 'the problems on /doctor');
  const { state, severity, headline } = doctor.verdicts['/hbase'];
  equal((await texts('', '#verdict .level')).join().toLowerCase(), state, 'the verdict on /');
  const shownHeadline = timeless((await texts('', '#verdict h2')).join());
  if (severity) equal(shownHeadline, timeless(headline.replaceAll('`', '')), 'the headline on /');
  const live = (await command('rs')).rows.length;
  equal((await texts('', '#grid [data-n]')).length, live, 'the live servers on /');
  equal((await texts('quorum', '#members h2')).join(), (await command('quorum')).summary, 'the members on /quorum');
  const [table] = (await command('tables')).rows;
  equal((await texts('tables?q=ord', '[data-label=State]')).join(), table?.state ?? '', 'the state on /tables');
}

// The reader has opened a fold, selected text in cards that change, and begun to type.
const row = pages['tables?q=ord'].locator('input[name=row]');
await row.fill('half a ro');
await pages.doctor.locator('#all-rules > summary').click();
await pages.doctor.locator('#rule-Q2 > summary').selectText();
await pages.quorum.locator('#members tbody th').first().selectText();
await pages[''].locator('#master h2').selectText();
const selections = () => Promise.all(['doctor', 'quorum', ''].map(p => pages[p].evaluate(() => String(getSelection()))));
const selected = await selections();

async function keepsTheReadersWork() {
  holds(selected.every(Boolean), 'nothing was selected: ' + selected);
  equal((await selections()).join(), selected.join(), 'the selections');
  equal(await row.inputValue(), 'half a ro', 'what was typed');
  holds(await row.evaluate(el => el === document.activeElement), 'the focus has moved');
  equal(await pages['tables?q=ord'].locator('main input[name=q]').inputValue(), 'ord', 'the filter');
  holds(await pages.doctor.locator('#all-rules[open]').count() === 1, 'the fold has closed');
}

async function keepsThePlace() {
  /** @param {string} state */
  const reaches = state => fresh.locator(`#live[data-state=${state}]`).waitFor({ timeout: patience });
  const places = [['znodes?path=/hbase/running', '.crumbs', 'running'], ['table?name=orders', 'h1', 'orders']];
  for (const [path, title, want] of places) {
    await load(fresh, path);
    await fresh.locator('.moment [name=at]').fill('1s ago');
    await fresh.locator('.moment button').click();
    await reaches('past');
    holds((await fresh.locator(title).innerText()).includes(want), `the past of /${path} is at ${fresh.url()}`);
    await fresh.getByRole('link', { name: 'Back to live' }).click();
    await reaches('live');
    equal(decodeURIComponent(fresh.url()), `http://${ADMIN}/${path}`, 'the address');
  }
  await load(fresh, 'timeline');
  await fresh.locator('[data-moment]').hover();
  await fresh.mouse.down();
  await reaches('past'); // the page follows a slider that rests
  await fresh.mouse.up();
  await fresh.goBack();
  await reaches('live');
  equal(fresh.url(), `http://${ADMIN}/timeline`, 'the address after Back');
}

for await (const line of createInterface({ input: process.stdin })) {
  /** @type {Step} */
  const step = JSON.parse(line);
  await check(step.name, async () => {
    await sleep(step.quietMs ?? 0);
    if (step.travels) await keepsThePlace();
    for (const [path, want] of Object.entries(step.shows ?? {})) {
      await eventually(async () => {
        const got = (await texts(path, '#cards > :not(#rules)')).join('\n');
        holds(got.includes(want), `/${path} shows ${got}\nwant "${want}" in it`);
      });
    }
    await eventually(agreesWithCommands);
    for (const path of paths) {
      await eventually(async () => {
        await load(fresh, path);
        const [got, want] = await Promise.all([cardsOf(pages[path]), cardsOf(fresh)]);
        equal(got.length, want.length, `the number of cards on the open /${path}`);
        got.forEach((card, i) => equal(card, want[i], `the open /${path}`));
      });
    }
    await keepsTheReadersWork();
    equal(faults.join('\n'), '', 'faults');
  });
}
await browser.close();
