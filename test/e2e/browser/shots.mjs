// Takes the manual's pictures of the dashboard at PAGE, into OUT.
import { setTimeout as sleep } from 'node:timers/promises';
import { launch, cue, shows } from './driver.mjs';

const browser = await launch();
async function shoot(name, path, { scheme = 'light', width = 1280, height = 800 } = {}) {
  const page = await browser.newPage({ viewport: { width, height }, colorScheme: scheme, reducedMotion: 'reduce', deviceScaleFactor: width < 500 ? 2 : 1 });
  await page.goto(process.env.PAGE + path);
  await shows(page, 'live', 10000, '#live[data-state=live]');
  await page.waitForTimeout(2500); // the bars' figures come every two seconds
  const file = process.env.OUT + '/' + name + '.png';
  await page.screenshot({ path: file });
  console.log(file);
  await page.close();
}

await cue('thirty');
await cue('begin');
await sleep(2000);
await cue('served');
await sleep(300000);
await shoot('overview-dark', '', { scheme: 'dark', height: 640 });
await shoot('server', 'server?name=hbase-r01-n02.prod.eu-west-1.example.com:16020');
await shoot('znode', 'znodes?path=/hbase-prod/master', { scheme: 'dark' });
await cue('crashes');
await sleep(35000);
await cue('served');
await shoot('overview-light', '', { height: 720 });
await shoot('phone', '', { scheme: 'dark', width: 390, height: 844 });
await shoot('incident', 'incident');
await shoot('timeline', 'timeline?span=hour');
await browser.close();
