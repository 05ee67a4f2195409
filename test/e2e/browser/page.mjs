// Walks through the dashboard as people do: by mouse, by keyboard, on a phone, without
// JavaScript, and while things happen. PAGE is the dashboard, CUES what happens.
import { createRequire } from 'node:module';
import { readFileSync } from 'node:fs';
import { launch, cue, check, equal, holds, shows, hides } from './driver.mjs';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const base = process.env.PAGE;
const pages = ['', 'servers', 'timeline', 'incident', 'tables', 'replication', 'sessions', 'doctor', 'znodes', 'others',
  '?cluster=/hbase', 'server?name=rs0003.dc1.example:16020'];
const browser = await launch();

// What no page may do: complain, throw, ask another origin, or open a dialog.
const faults = [];
let quiet = false; // while the page's server is lost, failed requests are no fault
async function open(options = {}) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, reducedMotion: 'reduce', ...options });
  const page = await context.newPage();
  page.on('console', m => { if (m.type() === 'error' || m.type() === 'warning') { if (!quiet) faults.push('console: ' + m.text()); } });
  page.on('pageerror', e => faults.push('error: ' + e.message));
  page.on('dialog', d => { faults.push('dialog: ' + d.message()); d.dismiss(); });
  page.on('request', r => { if (!r.url().startsWith(base + '/')) faults.push('request: ' + r.url()); });
  return page;
}
const go = async (page, path) => {
  await page.goto(base + '/' + path, { waitUntil: 'domcontentloaded' });
  await shows(page, 'live', 5000, '#live[data-state=live]');
};
const mark = page => page.evaluate(() => { window.marked = true; });
const marked = async page => holds(await page.evaluate(() => window.marked), 'the page was loaded anew');
const focused = page => page.evaluate(() => document.activeElement.id || (document.activeElement.querySelector('.sr') ?? document.activeElement).textContent);
const near = (got, want, what) => holds(Math.abs(got - want) <= 3, `${what} is at ${got} px, want ${want}`);
const background = page => page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);

// audit lets axe look at a page, and gives what it finds.
async function audit(view, path) {
  await view.evaluate(axe);
  const { violations } = await view.evaluate(() => axe.run(document, { runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'] }));
  return violations.map(v => `/${path} ${v.id} (${v.impact}): ${v.nodes.slice(0, 3).map(n => n.target + ' ' + n.html.slice(0, 120)).join(' | ')}`);
}
const accessible = async view => equal((await audit(view, '')).join('\n'), '', 'violations');

const page = await open();

await check('before anything was seen it says so', async () => {
  await page.goto(base + '/');
  await shows(page, 'Connecting to the quorum');
  await mark(page);
});
await check('without an HBase it says how to bring one', async () => {
  await cue('begin');
  await shows(page, 'No HBase here yet');
  await shows(page, 'zk1.example:2181');
  await accessible(page);
});
await check('a cluster appears by itself', async () => {
  await cue('cluster');
  await shows(page, 'm1.dc1.example:16000', 3000, '#master');
  equal(await page.locator('[data-grid] .tile').count(), 24, 'tiles');
  await marked(page);
});
await check('the time in office ticks', async () => {
  const clock = () => page.locator('#master .clock').innerText();
  const first = await clock();
  await page.waitForFunction(t => document.querySelector('#master .clock').innerText !== t, first, { timeout: 2500 });
  holds(/^\d\d:\d\d:\d\d$/.test(await clock()), 'it reads ' + await clock());
});
await check('each tile knows the time left, and hides its bar while the heartbeat is on time', async () => {
  await page.waitForFunction(() => document.querySelectorAll('.tile.measured').length === 24, null, { timeout: 5000 });
  const left = await page.locator('#grid .tile').first().evaluate(e => Number(e.querySelector('.bar i').style.getPropertyValue('--left')));
  holds(left > 0.3 && left <= 1, 'it is ' + left);
  equal(await page.locator('.tile:not(.late) .bar:visible').count(), 0, 'bars');
});
await check('who dies is shown within two seconds, and the reader keeps focus and place', async () => {
  await cue('history');
  await go(page, 'servers');
  await mark(page);
  await shows(page, 'rs0100', 3000, '#departures');
  await page.locator('.tile', { hasText: 'rs0003' }).focus();
  await page.evaluate(() => scrollTo(0, 100));
  const place = async () => Math.round((await page.locator('#grid').boundingBox()).y); // the first card in sight
  const before = await place();
  await cue('kill');
  const took = await shows(page, 'rs0007.dc1.example', 2000, '#departures');
  console.log('note a death was shown after ' + Math.round(took) + ' ms');
  await shows(page, 'silent for', 1000, '#departures');
  await page.locator('.tile.dead', { hasText: 'rs0007' }).waitFor({ timeout: 2000 });
  await shows(page, '23 of ', 1000, '#grid h2');
  holds((await focused(page)).startsWith('rs0003'), 'the focus is on ' + await focused(page));
  equal(await place(), before, 'place');
  await marked(page);
});
await check('a new master is shown within two seconds', async () => {
  await go(page, '');
  await mark(page);
  await cue('kill-master');
  await shows(page, 'm2.dc1.example:16000', 2000, '#master .active');
  await shows(page, 'm1.dc1.example:16000', 1000, '#master .dead');
  await marked(page);
});
await check('the quorum goes and comes back', async () => {
  await cue('away');
  await shows(page, 'The quorum is unreachable', 2000);
  await shows(page, 'connection refused', 1000, '#state');
  await shows(page, 'rs0003', 1000, '#grid');
  await shows(page, 'LAST SEEN', 1000, '#verdict');
  await shows(page, 'quorum unreachable', 1000, '#live');
  holds((await page.title()).startsWith('(quorum unreachable) '), 'the title is ' + await page.title());
  await accessible(page);
  await cue('back');
  await hides(page, 'The quorum is unreachable', 4000);
  await shows(page, 'live', 1000, '#live');
  holds((await page.title()).startsWith('Overview'), 'the title is ' + await page.title());
  await marked(page);
});
await check('the page loses its server and finds it again', async () => {
  quiet = true;
  await cue('cut');
  await shows(page, 'No contact with this page', 6000);
  await accessible(page);
  await cue('mend');
  await hides(page, 'No contact with this page', 8000);
  await shows(page, 'live', 2000, '#live');
  quiet = false;
  await cue('disable');
  await cue('served');
  await shows(page, ' open', 3000, '#census');
  await marked(page);
});
await check('the slider shows a moment of the past, by keyboard too', async () => {
  await go(page, 'timeline');
  const slider = page.locator('#chart [data-moment]');
  equal(await slider.getAttribute('aria-valuetext'), 'now', 'the present');
  await slider.focus();
  await page.keyboard.press('PageDown');
  await page.waitForURL(/timeline\?at=20\d\d-/);
  const link = page.locator('#nav a', { hasText: 'Region servers' });
  holds((await link.getAttribute('href')).includes('at=20'), 'the links lead to the present');
  await go(page, '');
});
await check('the slider stands where the chart has the moment', async () => {
  await go(page, 'timeline');
  const { slider, chart } = await page.evaluate(() => {
    const box = e => { const { left, width, top, height } = e.getBoundingClientRect(); return { left, width, middle: top + height / 2 }; };
    return { slider: box(document.querySelector('#chart [data-moment]')), chart: box(document.querySelector('#chart svg')) };
  });
  await page.mouse.move(slider.left + slider.width / 2, slider.middle);
  await page.mouse.down();
  for (const part of [0.05, 0.3, 0.9]) {
    await page.mouse.move(chart.left + chart.width * part, slider.middle, { steps: 3 });
    const at = await page.locator('#chart [data-moment]').evaluate(e => (e.value - e.min) / (e.max - e.min));
    holds(Math.abs(at - part) < 0.004, `at ${part} of the chart it means ${at}`);
  }
  await page.mouse.up();
  await page.waitForURL(/timeline\?at=20\d\d-/);
});
await check('the chart tells what is under the pointer, and a click shows that moment', async () => {
  await go(page, 'timeline');
  await mark(page);
  const lane = await page.locator('#chart [data-lane="Requests/s to hquorum"]').boundingBox();
  await page.mouse.move(lane.x + lane.width * 0.5, lane.y + 10);
  const read = await page.locator('#chart [data-under]').innerText();
  holds(/20\d\d.*requests\/s to hquorum: \d+/.test(read), 'it reads ' + read);
  const gap = await page.locator('#chart .terms .gap').boundingBox();
  await page.mouse.move(gap.x + gap.width / 2, lane.y + 10);
  await shows(page, 'this hquorum server was down', 1000, '#chart [data-under]');
  await page.mouse.click(lane.x + lane.width * 0.5, lane.y + 10);
  await page.waitForURL(/timeline\?at=20\d\d-/);
  await marked(page);
  const logo = () => page.locator('.brand').getAttribute('href');
  equal(await logo(), await page.locator('#nav a').first().getAttribute('href'), 'the link of the logo');
  await page.goBack();
  await page.waitForFunction(() => document.querySelector('.brand').getAttribute('href') === './');
});
for (const locale of ['fi-FI', 'ar-EG']) {
  await check(`a browser in ${locale} shows and sends times that the server reads`, async () => {
    const reader = await open({ locale, timezoneId: 'Europe/Helsinki' });
    await go(reader, 'timeline');
    const lane = await reader.locator('#chart svg').first().boundingBox();
    await reader.mouse.move(lane.x + lane.width * 0.6, lane.y + 10);
    await reader.mouse.down();
    await reader.mouse.move(lane.x + lane.width * 0.5, lane.y + 10, { steps: 4 });
    await reader.mouse.up();
    await reader.keyboard.press('Enter');
    await reader.waitForURL(/incident\?/);
    for (const name of ['since', 'at']) {
      const sent = new URL(reader.url()).searchParams.get(name);
      holds(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d( \+\d\d:\d\d)?$/.test(sent), `it sent ${name}=${sent}`);
    }
    await go(reader, 'server?name=rs0003.dc1.example:16020');
    const shown = await reader.locator('#server time').first().innerText();
    holds(/\d\d:\d\d:\d\d$/.test(shown), 'it shows the time ' + shown);
    await reader.context().close();
  });
}
await check('a span is drawn in the chart, or typed', async () => {
  await go(page, 'timeline');
  const lane = await page.locator('#chart svg').first().boundingBox();
  await page.mouse.move(lane.x + lane.width * 0.6, lane.y + 10);
  await page.mouse.down();
  await page.mouse.move(lane.x + lane.width * 0.5, lane.y + 10, { steps: 4 });
  const drawn = await page.locator('#chart .span').boundingBox(), pointer = await page.locator('#chart .pointer').boundingBox();
  near(drawn.x, lane.x + lane.width * 0.5, 'the left edge of the span');
  near(drawn.width, lane.width * 0.1, 'the width of the span');
  near(pointer.x, lane.x + lane.width * 0.5, 'the pointer');
  await page.mouse.up();
  const [since, until] = await page.locator('#chart .night').evaluate(f => [f.elements.since.value, f.elements.at.value].map(t => Date.parse(t)));
  const hours = (until - since) / 3600e3;
  holds(Math.abs(hours - 2.4) < 0.1, `a tenth of a day has ${hours} hours`);
  equal(await focused(page), 'What happened?', 'focus');
  await page.keyboard.press('Enter');
  await page.waitForURL(/incident\?.*since=20/);
  await shows(page, 'Not known', 2000, '#incident');
});
await check('the chart has axes, and zooms', async () => {
  await go(page, 'timeline');
  const lane = await page.locator('#chart [data-lane]').first().boundingBox();
  const [top, zero] = await Promise.all([0, 1].map(n => page.locator('#chart .scale span').nth(n).boundingBox()));
  near(top.y + top.height / 2, lane.y + 3, 'the highest number of the axis');
  near(zero.y + zero.height / 2, lane.y + lane.height - 2, 'the zero of the axis');
  holds(top.x + top.width <= lane.x, 'the axis is drawn in the lane');
  const range = () => page.locator('[data-chart]').evaluate(c => [Number(c.dataset.from), Number(c.dataset.to)]);
  const [from, to] = await range();
  const change = await page.locator('#chart line.vacancy').first().boundingBox();
  holds(change.x > lane.x + lane.width * 0.99, 'the change of master just now is at ' + change.x);
  await page.mouse.move(lane.x + lane.width * 0.25, lane.y + 10);
  await page.mouse.down();
  await page.mouse.move(lane.x + lane.width * 0.5, lane.y + 10, { steps: 4 });
  await page.mouse.up();
  await page.locator('[data-zoom]').click();
  await page.waitForFunction(from => Number(document.querySelector('[data-chart]').dataset.from) > from + 3600, from);
  const zoomed = await range(), pixels = t => (t - from) / (to - from) * lane.width;
  near(pixels(zoomed[0]), lane.width * 0.25, 'the start of the zoomed chart');
  near(pixels(zoomed[1]), lane.width * 0.5, 'the end of the zoomed chart');
  await page.locator('#zoom-out').click();
  await page.waitForFunction(start => Number(document.querySelector('[data-chart]').dataset.from) < start, zoomed[0]);
});
await check('an incident begins with the verdict, and is copied as Markdown', async () => {
  const reader = await open({ permissions: ['clipboard-read', 'clipboard-write'], viewport: { width: 390, height: 844 } });
  await go(reader, '');
  await reader.getByRole('button', { name: 'Menu' }).click();
  await reader.locator('#nav a', { hasText: 'Incident' }).click();
  await shows(reader, 'cause: ', 3000, '#incident');
  await reader.locator('[data-copy]').click();
  await shows(reader, 'Copied', 1000, '[data-copy]');
  const text = await reader.evaluate(() => navigator.clipboard.readText());
  holds(/^## .*(outage|unavailable|failed).*; watched for .*\n\n\/hbase from .*\n\n```\n[_?!#]+\n/.test(text),
    'it copied ' + text);
  for (const media of ['screen', 'print']) {
    await reader.emulateMedia({ media });
    const entry = reader.locator('#incident .events > li').first();
    const when = await entry.locator('.when').boundingBox(), what = await entry.locator('div').boundingBox();
    near(when.y, what.y, media + ': the top of the time');
    holds(when.x + when.width <= what.x, media + ': the time is not left of its entry');
  }
  await reader.context().close();
});
await check('a click on the bar of a week leads to its outage', async () => {
  const reader = await open({ viewport: { width: 1280, height: 400 } });
  await go(reader, 'incident');
  await reader.getByRole('link', { name: '1 week' }).click();
  await shows(reader, 'of 168 h', 3000, '#incident');
  await reader.locator('.verdicts a rect').last().click();
  const { y } = await reader.locator('#incident li.lead:target').boundingBox();
  holds(y >= 0 && y < 400, 'the outage is out of sight, at ' + y);
  await reader.context().close();
});
await check('the page follows the slider while it is dragged', async () => {
  await go(page, 'timeline');
  await mark(page);
  const slider = await page.locator('#chart [data-moment]').boundingBox();
  await page.mouse.move(slider.x + slider.width - 2, slider.y + slider.height / 2);
  await page.mouse.down();
  await page.mouse.move(slider.x + slider.width * 0.4, slider.y + slider.height / 2, { steps: 4 });
  await page.waitForURL(/timeline\?at=20\d\d-/);
  await cue('away'); // which puts a banner above the chart
  await page.waitForTimeout(700);
  near((await page.locator('#chart [data-moment]').boundingBox()).y, slider.y, 'the slider that is held');
  await cue('back');
  await page.mouse.up();
  await marked(page);
});
await check('on a phone a tap shows a moment', async () => {
  const phone = await open({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });
  await go(phone, 'timeline');
  await phone.locator('#chart svg').first().tap({ position: { x: 100, y: 10 } });
  await phone.waitForURL(/timeline\?at=20\d\d-/);
  await phone.context().close();
});
await check('a moment is typed in the zone in which times are shown', async () => {
  const tokyo = await open({ timezoneId: 'Asia/Tokyo' });
  await go(tokyo, 'servers');
  await tokyo.locator('[name=at]').fill('03:12');
  await tokyo.locator('[name=at]').press('Enter');
  await tokyo.waitForURL(/servers\?/);
  const asked = new URL(tokyo.url()).searchParams;
  equal(asked.get('at') + ' ' + asked.get('zone'), '03:12 Asia/Tokyo', 'asked for');
  await tokyo.context().close();
});
await check('light, dark, and as the system has it', async () => {
  await page.emulateMedia({ colorScheme: 'light' });
  const light = await background(page);
  await page.emulateMedia({ colorScheme: 'dark' });
  const dark = await background(page);
  holds(light !== dark, 'both are ' + light);
  await page.locator('#theme').click();
  equal(await background(page), light, 'chosen light, system dark');
  await page.reload();
  equal(await background(page), light, 'after a reload');
  await page.locator('#theme').click();
  await page.emulateMedia({ colorScheme: 'light' });
  equal(await background(page), dark, 'chosen dark, system light');
  await page.locator('#theme').click();
  equal(await background(page), light, 'as the system again');
});
await check('what a znode is called and holds is text', async () => {
  await cue('hostile');
  await go(page, 'tables?q=img');
  await shows(page, '<img src=x onerror=alert(1)>');
  await go(page, 'znodes?path=' + encodeURIComponent('/hbase/"><script>alert(1)<'));
  await shows(page, '</pre><script>alert(2)</script>');
});

await check('by keyboard: skip link, shortcuts, help', async () => {
  await go(page, '');
  await page.keyboard.press('Tab');
  equal(await focused(page), 'Skip to the content', 'the first stop');
  await page.keyboard.press('Enter');
  equal(await focused(page), 'main', 'behind the skip link');
  await page.keyboard.press('?');
  holds(await page.locator('#keys').evaluate(d => d.open), '? opens nothing');
  await page.keyboard.press('Escape');
  await page.keyboard.press('g');
  await page.keyboard.press('z');
  await page.waitForURL('**/znodes');
});
await check('by keyboard: the grid', async () => {
  await go(page, '');
  await page.locator('#grid .tile').first().focus();
  const at = async () => (await focused(page)).split('.')[0];
  await page.keyboard.press('ArrowRight');
  equal(await at(), 'rs0001', 'right');
  await page.keyboard.press('End');
  equal(await at(), 'rs0023', 'end');
  await page.keyboard.press('Home');
  await page.keyboard.press('ArrowDown');
  const below = await at();
  holds(below !== 'rs0000' && below !== 'rs0001', 'down goes to ' + below);
  await page.keyboard.press('ArrowUp');
  equal(await at(), 'rs0000', 'up');
  holds(await page.locator('#grid .readout').innerText().then(t => t.includes('rs0000.dc1.example:16020')), 'nothing is read out');
  equal(await page.locator('.tile[tabindex="0"]').count(), 1, 'stops of the tab key in the grid');
  await page.keyboard.press('Enter');
  await page.waitForURL('**/server?**');
  equal(await page.locator('h1').innerText(), 'rs0000.dc1.example:16020', 'the title');
  await shows(page, 'Reads/s', 3000, '#server-regions');
});
await check('by keyboard: the tree, which decodes', async () => {
  await go(page, 'znodes?path=/hbase');
  await mark(page);
  await page.locator('[role=treeitem][aria-selected=true]').focus();
  await page.keyboard.press('ArrowRight');
  equal((await focused(page)), 't-/hbase/"><script>alert(1)<', 'the first child');
  for (let i = 0; i < 30 && (await focused(page)) !== 't-/hbase/master'; i++) await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await shows(page, 'active master m2.dc1.example', 3000, '#znode');
  await shows(page, '"infoPort": 16010', 1000, '#znode');
  equal(await focused(page), 't-/hbase/master', 'focus');
  await page.keyboard.press('ArrowLeft');
  equal(await focused(page), 't-/hbase', 'left');
  await marked(page);
  await page.goBack();
  await shows(page, 'an HBase cluster', 3000, '#znode');
  await marked(page);
});
await check('a path is typed', async () => {
  await page.locator('#tree [name=path]:visible').fill('hbase/master/');
  await page.keyboard.press('Enter');
  await shows(page, 'active master m2.dc1.example', 3000, '#znode');
  equal(await page.locator('#tree [name=path]:visible').inputValue(), '/hbase/master', 'the field');
});
await check('a filter works while it is typed into', async () => {
  await go(page, 'tables');
  await mark(page);
  await page.keyboard.press('/');
  await page.keyboard.type('table0005', { delay: 20 });
  await page.waitForFunction(() => document.querySelectorAll('#tables tbody tr').length === 10, null, { timeout: 3000 });
  await marked(page);
  equal(await page.evaluate(() => document.activeElement.name), 'q', 'focus');
  equal(await page.locator('main input[name=q]').inputValue(), 'table0005', 'what was typed');
  holds(page.url().includes('q=table0005'), 'the address is ' + page.url());
  await marked(page);
});
await check('a filter waits for a server that is down', async () => {
  quiet = true;
  await cue('cut');
  await page.keyboard.type('1');
  await shows(page, 'No contact with this page', 6000);
  await cue('mend');
  await page.waitForURL(/q=table00051/);
  equal(await page.locator('#tables tbody tr').count(), 1, 'rows');
  await marked(page);
  quiet = false;
});
await check('several clusters', async () => {
  await go(page, '');
  await cue('second');
  await shows(page, '/hbase-two', 3000, '#clusters');
  await page.locator('nav.clusters a', { hasText: '/hbase-two' }).click();
  await shows(page, '/hbase-two', 3000, 'h1');
  await shows(page, 'No master is active', 3000, '#master');
});
await check('where the quorum does not tell, there is a note and no bar', async () => {
  await go(page, 'servers');
  await page.locator('.tile.measured').first().waitFor();
  await cue('conceal');
  await shows(page, 'are not available', 5000, '#servers');
  equal(await page.locator('.tile.measured').count(), 0, 'bars');
});

for (const scheme of ['light', 'dark']) {
  await check('accessibility by axe, ' + scheme, async () => {
    const view = await open({ colorScheme: scheme });
    const found = [];
    for (const path of pages) {
      await go(view, path);
      found.push(...await audit(view, path));
    }
    await view.context().close();
    equal(found.join('\n'), '', 'violations');
  });
}
await check('on a phone nothing scrolls sideways', async () => {
  const phone = await open({ viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true });
  for (const path of [...pages, 'znodes?path=/hbase/master', 'servers?cluster=/hbase-two']) {
    await go(phone, path);
    const width = await phone.evaluate(() => Math.max(document.documentElement.scrollWidth, document.body.scrollWidth));
    holds(width <= 360, '/' + path + ' is ' + width + ' wide');
    holds(!await phone.locator('#nav').isVisible(), 'the menu is not folded away');
    await phone.getByRole('button', { name: 'Menu' }).click();
    const box = await phone.locator('[name=at]').first().boundingBox();
    holds(box.width >= 100, 'the box for a moment is ' + box.width + ' wide');
    equal(await phone.locator('header button:visible').evaluateAll(all => all.filter(b => b.getBoundingClientRect().right > innerWidth).map(b => b.textContent).join()), '', 'buttons beyond the edge');
    equal(await phone.locator('.grid:not(.tiny) .tile b').evaluateAll(all => all.filter(b => b.scrollWidth > b.clientWidth).map(b => b.textContent).join()), '', 'servers whose names are cut off');
  }
  await phone.setViewportSize({ width: 320, height: 740 });
  const heights = await phone.locator('nav[aria-label=Pages] a').evaluateAll(all => all.map(a => a.textContent.trim() + ' ' + a.offsetHeight));
  equal(new Set(heights.map(h => h.split(' ').at(-1))).size, 1, 'heights of ' + heights);
  await phone.context().close();
});
await check('on a phone the pages are accessible', async () => {
  const phone = await open({ viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true });
  const found = [];
  for (const path of pages) {
    await go(phone, path);
    found.push(...await audit(phone, path));
  }
  equal(found.join('\n'), '', 'violations');
  await phone.context().close();
});
await check('who wants no motion gets none, others do', async () => {
  const duration = p => p.evaluate(() => getComputedStyle(document.querySelector('.bar i')).transitionDuration);
  equal(await duration(page), '0s', 'reduced');
  const moved = await open({ reducedMotion: 'no-preference' });
  await go(moved, 'servers');
  holds(await duration(moved) !== '0s', 'nothing moves for anybody');
  await moved.context().close();
});
await check('without JavaScript the pages work', async () => {
  const plain = await open({ javaScriptEnabled: false });
  for (const [path, text] of [['?cluster=/hbase', 'm2.dc1.example:16000'], ['servers', 'rs0003.dc1.example'], ['znodes?path=/hbase/master', 'active master m2'], ['tables?q=00005', 'table00005']]) {
    await plain.goto(base + '/' + path);
    holds((await plain.locator('main').innerText()).includes(text), '/' + path + ' does not show ' + text);
  }
  await plain.goto(base + '/');
  await plain.locator('nav a', { hasText: 'Doctor' }).click();
  await plain.locator('#all-rules > summary').click();
  holds((await plain.locator('main').innerText()).includes('M2'), 'the doctor has no rules');
  await plain.context().close();
});
await check('a table is looked up: its families, its regions, and who serves them', async () => {
  await cue('lookups');
  await go(page, 'tables?cluster=/hbase-tables');
  await page.locator('#tables a', { hasText: 'orders' }).click();
  await shows(page, 'VERSIONS = 3', 5000, '#schema');
  await shows(page, '1 region is not served', 5000, '#regions');
  await shows(page, 'expired', 1000, '#regions');
  await page.locator('#regions input[name=row]').fill('h');
  await page.locator('#regions button').click();
  await shows(page, 'All regions', 5000, '#regions');
  equal(await page.locator('#regions tbody tr').count(), 1, 'rows');
  equal((await audit(page, 'table')).join('\n'), '', 'violations');
  await page.setViewportSize({ width: 360, height: 800 });
  await go(page, 'table?cluster=/hbase-tables&name=orders');
  equal((await audit(page, 'table')).join('\n'), '', 'violations on a phone');
  holds(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'wider than a phone');
  quiet = true; // Chromium reports the 404
  await go(page, 'table?cluster=/hbase-tables&name=nope');
  await shows(page, 'There is no such table: nope', 5000, '#no-table');
  equal((await audit(page, 'no-table')).join('\n'), '', 'violations where there is no table');
  await go(page, 'nowhere');
  await shows(page, 'There is no such page');
  equal((await audit(page, 'nowhere')).join('\n'), '', 'violations where there is no page');
  quiet = false;
  await page.setViewportSize({ width: 1280, height: 900 });
});
await check('a dead rack of a thousand servers is on the first screen', async () => {
  await cue('racks');
  await go(page, '?cluster=/hbase-racks');
  await shows(page, '970 of 1,000 up', 5000, '#grid h2');
  await shows(page, '30 region servers', 3000, '#verdict');
  const hurt = page.locator('.rack.hurt');
  await hurt.locator('.tile.dead').nth(29).waitFor({ timeout: 5000 });
  equal((await hurt.locator('h3').allInnerTexts()).join().replace(/\s+/g, ' '), 'hb-r07-* 20/50', 'the racks with losses');
  const rack = await hurt.boundingBox();
  holds(rack.y + rack.height < 900, 'the rack ends at ' + (rack.y + rack.height));
  await go(page, 'servers?cluster=/hbase-racks');
  await shows(page, 'hb-r07-*', 3000, '#departures');
});
await check('the first screen has the whole cluster, of any size, well or not', async () => {
  const desk = await open({ viewport: { width: 1280, height: 800 } });
  const phone = await open({ viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true });
  for (const name of ['two', 'thirty', 'hundred', 'thousand']) await cue(name);
  for (const [name, verdict] of [['served', 'HEALTHY'], ['crashes', 'crashed']]) {
    await cue(name);
    for (const servers of [2, 30, 100, 1000]) {
      for (const view of [desk, phone]) {
        await go(view, '?cluster=/hbase-' + (servers === 30 ? 'prod' : servers));
        await shows(view, verdict, 10000, '#verdict');
      }
      equal(await desk.locator('#grid .tile').count(), servers, 'tiles');
      equal(await desk.locator('#grid .meta').count(), 1, 'tiles with hbase:meta');
      for (const id of ['verdict', 'master', 'grid', 'census', 'replication-brief', 'quorum-brief', 'last-hour']) {
        const { y, height } = await desk.locator('#' + id).boundingBox();
        holds(y + height <= 800, `with ${servers} servers, ${id} ends at ${y + height}`);
      }
      const cut = await desk.locator('.tile b').evaluateAll(all => all.filter(b => b.scrollWidth > b.clientWidth).length);
      equal(cut, 0, `names that are cut off among ${servers}`);
      const { y, height } = await phone.locator('#grid .tile').first().boundingBox();
      holds(y + height < 844, `on a phone, the first of ${servers} servers ends at ${y + height}`);
    }
  }
  for (const view of [desk, phone]) await view.context().close();
});
await check('an outage shows its regions and their table, and why a server aborted', async () => {
  await go(page, '?cluster=/hbase');
  await cue('abort');
  await cue('outage');
  await shows(page, '27 offline', 5000, '#census');
  await shows(page, '27 regions of table00002', 1000, '#census');
  await shows(page, '0123456789abcdef', 5000, '#verdict');
  await shows(page, 'waits for SplitWALProcedure', 5000, '#work');
  await shows(page, '9 min behind', 5000, '#replication-brief .warning');
  await page.locator('.tile', { hasText: 'rs0009' }).click();
  await shows(page, 'IOE in log roller; <img', 5000, '#predecessors');
  await accessible(page);
  await page.goBack();
  equal((await audit(page, 'outage')).join('\n'), '', 'violations');
});
await check('no complaint, no request to another origin', async () => equal(faults.join('\n'), '', 'faults'));

await browser.close();
