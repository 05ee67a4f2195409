// Takes the pictures of the dashboard at PAGE that the README shows, into OUT.
import { launch, shows, hides } from './driver.mjs';

const shots = [
  { name: 'overview-light', path: '', scheme: 'light', height: 900 },
  { name: 'overview-dark', path: '', scheme: 'dark', whole: true },
  { name: 'incident', path: 'incident', scheme: 'light', height: 860 },
  { name: 'timeline', path: 'timeline', scheme: 'light', height: 860 },
  { name: 'znode', path: 'znodes?path=/hbase/master', scheme: 'dark', height: 760 },
  { name: 'phone', path: '', scheme: 'dark', width: 360, height: 780 },
];
const browser = await launch();
for (const { name, path, scheme, whole = false, width = 1280, height = 1120 } of shots) {
  const page = await browser.newPage({ viewport: { width, height }, colorScheme: scheme, reducedMotion: 'reduce', deviceScaleFactor: width < 500 ? 2 : 1 });
  await page.goto(process.env.PAGE + path);
  await shows(page, 'live', 10000, '#live[data-state=live]');
  await hides(page, 'master not ready', 60000);
  if (!path) {
    await shows(page, 'counted', 120000, '#census');
    await hides(page, 'Not fully checked', 120000, '#census');
  }
  await page.waitForTimeout(2500); // the bars' figures come every two seconds
  const file = process.env.OUT + '/' + name + '.png';
  await page.screenshot({ path: file, fullPage: whole });
  console.log(file);
  await page.close();
}
await browser.close();
