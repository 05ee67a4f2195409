// Checks `hquorum dashboard --zk` on a real ZooKeeper. PAGE is the dashboard, and HASH is that of joe's password.
import { launch, cue, check, equal, holds, shows } from './driver.mjs';

const { PAGE, HASH } = process.env;
const patience = 60000;
const browser = await launch();
const page = await browser.newPage();
const has = (selector, text) => shows(page, text, patience, selector);

async function open(path) {
  await page.goto(PAGE + path);
  await has('#live[data-state=live]', 'live');
}

async function lacks(text) {
  const got = await page.content();
  holds(!got.includes(text), `${page.url()} has ${got}\nwant no "${text}" in it`);
}

await check('the overview follows the servers', async () => {
  await open('');
  await has('#grid h2', '3 up');
  await cue('leave');
  await has('#grid h2', '2 of 3');
});

await check('a znode shows its ACL, and says why it has no changes', async () => {
  await open('znodes?path=/config');
  await has('#znode', 'digest:joe may create, delete, read, write, administer');
  await has('#changes', '--zk-data');
  await lacks(HASH.slice(0, 8));
});

await check('a link leads to all of a large value', async () => {
  await lacks('the end');
  await page.getByRole('link', { name: 'Get all of it' }).click();
  await has('body', 'x'.repeat(5000) + 'the end');
});

await check('a path leads to its watchers, and a session to its watches', async () => {
  await open('znodes?path=/config');
  await has('#watchers', 'None are known');
  await cue('watch');
  await has('#watchers', '127.0.0.1:');
  await has('#watchers', 'no watches of children');
  await page.locator('#watchers tbody a').click();
  await has('#watches', '/config');
  await has('#watches', 'hidden from visitors (1)');
  await lacks('zzsecret');
});

await check('a watch that has fired leaves the open page', async () => {
  await open('znodes?path=/config');
  await has('#watchers', '127.0.0.1:');
  await cue('set');
  await has('#znode', 'short');
  await has('#watchers', 'None are known');
});

await check('the dashboard does not lend its login', async () => {
  await open('znodes?path=/private');
  await has('#znode', 'may not be read without a login');
  await lacks('Cannot be shown now');
  await lacks('zzsecret');
  equal((await fetch(PAGE + 'data?path=/private')).status, 403, 'the status of its data');
});

await check('what a ZooKeeper does not tell is not called none', async () => {
  await open('quorum');
  await lacks('None.');
  await page.goto(PAGE + '?at=03:12');
  await has('#no-moment', 'does not show its past');
});

await check('an open page says that the ZooKeeper is gone', async () => {
  await open('');
  await cue('kill');
  await has('#state', 'The quorum is unreachable');
});
await browser.close();
