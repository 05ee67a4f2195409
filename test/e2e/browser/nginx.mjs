// Opens every page of a dashboard behind a proxy, and submits every form, with and without JavaScript.
import { launch, check, cue, equal, holds, shows } from './driver.mjs';

const base = process.env.PAGE;
const typed = { at: 'now', since: '1s ago', name: 'orders', row: 'a b&c?/%', q: 'o', path: 'hbase/' };
const browser = await launch();

await check('a visitor must log in', async () => {
  for (const path of ['', 'v1/status', 'metrics']) equal((await fetch(base + path)).status, 401, '/' + path);
});

for (const javaScriptEnabled of [true, false]) {
  const page = await browser.newPage({ javaScriptEnabled, httpCredentials: { username: 'ann', password: 'sesame' } });
  const failed = [];
  page.on('response', r => { if (r.status() >= 400) failed.push(r.status() + ' ' + r.url()); });
  const links = selector => page.locator(selector).evaluateAll(all => all.map(a => a.href));
  const stays = async () => {
    equal(failed.splice(0).join(), '', 'failed requests');
    for (const to of [page.url(), ...await links('a[href]')]) {
      holds(new URL(to).origin !== new URL(base).origin || to.startsWith(base), `got ${to}, want it below ${base}`);
    }
  };

  if (javaScriptEnabled) await check('a page stays up to date', async () => {
    await page.goto(base + 'tables');
    await shows(page, 'orders', 30000);
    await cue('invoices');
    await shows(page, 'invoices', 30000);
  });

  await page.goto(base.slice(0, -1));
  for (const address of new Set([...await links('#nav a'), base + 'others', base + 'table?name=orders', base + 'server?name=a:1'])) {
    await page.goto(address);
    const forms = await page.locator('form[action]').all();
    await check(`${address} and its ${forms.length} forms, JavaScript ${javaScriptEnabled}`, async () => {
      await stays();
      for (const form of forms) {
        await page.goto(address);
        const fields = await form.locator('input:not([type=hidden])').all();
        for (const field of fields) await field.fill(typed[await field.getAttribute('name')]);
        await fields[0].press('Enter');
        await page.waitForURL(url => url.href !== address);
        await stays();
      }
    });
  }

  await check(`a query arrives unchanged, JavaScript ${javaScriptEnabled}`, async () => {
    await page.goto(base + 'table?name=orders&row=' + encodeURIComponent(typed.row));
    equal(await page.locator('main input[name=row]').inputValue(), typed.row, 'the row');
  });
  await page.close();
}
await browser.close();
