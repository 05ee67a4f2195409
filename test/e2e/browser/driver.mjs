// What the scripts share: a Chromium, and checks that print a line each.
import { chromium } from 'playwright-core';

// launch starts Debian's Chromium. As root it has no sandbox.
export const launch = () => chromium.launch({
  executablePath: process.env.CHROMIUM,
  args: process.getuid() === 0 ? ['--no-sandbox'] : [],
});

// cue lets something happen behind the page.
export async function cue(name) {
  const answer = await fetch(process.env.CUES + '/' + name, { method: 'POST' });
  if (!answer.ok) throw new Error('cue ' + name + ': ' + answer.status);
}

// check runs one check and prints what came of it.
export async function check(name, act) {
  const line = text => console.log(text.replaceAll('\n', '\\n'));
  try {
    await act();
    line('ok ' + name);
  } catch (e) {
    line('not-ok ' + name + ': ' + (e.stack || e));
  }
}

export function equal(got, want, what) {
  if (got !== want) throw new Error(`${what}: ${JSON.stringify(got)}, not ${JSON.stringify(want)}`);
}

export function holds(is, what) {
  if (!is) throw new Error(what);
}

// shows waits until the page's text holds a text, and gives how long that took, in ms.
export async function shows(page, text, within = 5000, selector = 'body') {
  const from = performance.now();
  await page.waitForFunction(([s, t]) => document.querySelector(s)?.innerText.includes(t), [selector, text], { timeout: within, polling: 50 })
    .catch(async problem => {
      const got = await page.locator(selector).allInnerTexts();
      throw new Error(`${page.url()}: ${selector} has "${got}" by now, want "${text}": ${problem.message}`);
    });
  return performance.now() - from;
}

export async function hides(page, text, within = 5000, selector = 'body') {
  await page.waitForFunction(([s, t]) => !document.querySelector(s)?.innerText.includes(t), [selector, text], { timeout: within, polling: 50 });
}
