// Reads a history of five days in Berlin. On 26 October 2025, at 01:00 UTC, its clocks go back from 03:00 to 02:00.
// PAGE is a dashboard that runs in UTC.
import { launch, check, equal, holds, shows } from './driver.mjs';

const { PAGE } = process.env;
const patience = 60000;
const browser = await launch();
const page = await browser.newPage({ timezoneId: 'Europe/Berlin', locale: 'en-GB' });
const has = (selector, text) => shows(page, text, patience, selector);
const box = page.locator('.moment [name=at]');
const ticks = async () => (await page.locator('.axis text').allTextContents()).join();
const seconds = time => Date.parse(time) / 1000;

async function submit(selector) {
  await Promise.all([page.waitForEvent('load'), page.locator(selector).click()]);
}

async function goTo(time) {
  await box.fill(time);
  await submit('.moment button');
}

await check('a time is read with the offset of its own day', async () => {
  await page.goto(PAGE + 'znodes?path=/config');
  for (const [typed, want] of [['2025-10-24 12:00', '2025-10-24T10:00:00Z'], ['2025-10-27 12:00', '2025-10-27T11:00:00Z']]) {
    await goTo(typed);
    equal(new URL(page.url()).searchParams.get('at'), want, 'the moment of ' + typed);
    await has('#state', '12:00:00');
  }
});

await check('both passes of the repeated hour can be reached, and Go stays in each', async () => {
  for (const [zone, data] of [['CEST', 'summer time'], ['CET', 'winter time']]) {
    await goTo('2025-10-26 02:30 ' + zone);
    await has('#znode pre', data);
    await has('#state', '02:30:00 ' + zone);
    const before = page.url();
    await submit('.moment button');
    equal(page.url(), before, 'the address after Go with ' + await box.inputValue());
  }
});

await check('the changes of a znode are in the order in which they happened', async () => {
  await page.goto(PAGE + 'znodes?path=/config&at=2025-10-26T12:00:00Z');
  const got = await page.locator('#changes li').allInnerTexts();
  equal(got.join('|').replace(/\s+/g, ' '),
    '02:10:00 Data set by summer:16000 data: summer time → winter time|' +
    '02:20:00 Data set by summer:16000 data: first → summer time', 'the changes');
});

await check('the axis of a week has each midnight', async () => {
  await page.goto(PAGE + 'timeline?span=week');
  equal((await ticks()).replaceAll(',12:00', ''), '24 Oct,25 Oct,26 Oct,27 Oct,28 Oct', 'the ticks');
});

await check('the axis of two days keeps to the wall clock', async () => {
  await page.goto(`${PAGE}timeline?from=${seconds('2025-10-25T13:00Z')}&to=${seconds('2025-10-27T13:00Z')}`);
  equal(await ticks(), '18:00,26 Oct,06:00,12:00,18:00,27 Oct,06:00,12:00', 'the ticks');
});

await check('an incident over the change has its true length', async () => {
  await page.goto(PAGE + 'incident');
  await page.locator('#period [name=since]').fill('2025-10-26 00:00');
  await page.locator('#period [name=at]').fill('2025-10-26 06:00');
  await submit('#period button');
  const query = new URL(page.url()).searchParams;
  equal(seconds(query.get('at')) - seconds(query.get('since')), 7 * 3600, 'the seconds of the period');
  await has('#incident .period', '00:00:00 CEST – 26 Oct 2025, 06:00:00 CET');
  await has('#incident', 'for 10 min');
});

await check('a refusal has its times in the zone of the reader', async () => {
  await page.goto(PAGE);
  await goTo('2025-10-20 12:00');
  await has('#no-moment', 'the history goes back to 23 Oct 2025, 14:00:00 CEST');
  await goTo('2099-01-01 12:00');
  await has('#no-moment', '1 Jan 2099, 12:00:00 CET is in the future');
  const got = await page.locator('#no-moment').innerText();
  holds(!got.includes('/'), `the refusal is "${got}", want no path in it`);
});
await browser.close();
