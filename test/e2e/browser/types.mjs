// Checks the type annotations of the scripts that tsconfig.json lists.
// @ts-check
import { spawnSync } from 'node:child_process';
import { check, equal } from './driver.mjs';

await check('the types agree', () => {
  const { status, stdout } = spawnSync(process.execPath, ['node_modules/typescript/bin/tsc'], { encoding: 'utf8' });
  equal(status, 0, 'the exit code of tsc, which said ' + stdout);
});
