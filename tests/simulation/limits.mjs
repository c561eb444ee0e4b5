// node limits.mjs NAME [VARIANT]: stores that use clocks, files, processes and promises. All are correct but `bug`.
import {simulate, gated} from 'causalcheck/simulation';
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import {performance as imported} from 'node:perf_hooks';
import {setTimeout as sleep} from 'node:timers/promises';
import {promisify} from 'node:util';

const [name, variant] = process.argv.slice(2);

// It loses each put during which `agrees` is false.
function checked(agrees) {
  const below = gated(new Map(), {reads: ['get'], writes: ['set']});
  return {put: async (key, value) => below.set(key, await agrees() ? value : 'lost'), get: (key) => below.get(key)};
}

function clocks() {
  const uptimes = [process.uptime() * 1000, os.uptime() * 1000, imported.now(), Date.now() - performance.timeOrigin];
  return uptimes.every((ms) => Math.round(ms) === performance.now());
}

async function files() {
  const folder = fs.mkdtempSync('files-'), first = Date.now();
  fs.writeFileSync(`${folder}/old`, '1');
  await fs.promises.writeFile(`${folder}/new`, '1');
  await sleep(10);
  const second = Date.now(), handle = await fs.promises.open(`${folder}/new`, 'w');
  await handle.write('2');
  fs.renameSync(`${folder}/old`, `${folder}/moved`);
  await sleep(10);
  const moved = await promisify(fs.lstat)(`${folder}/moved`);
  const seen = [moved.mtime.getTime(), moved.birthtimeMs, moved.ctimeMs, (await handle.stat()).mtimeMs,
                fs.statSync(`${folder}/new`, {bigint: true}).mtimeNs / 1_000_000n, (await fs.promises.stat(folder)).mtimeMs];
  await handle.close();
  fs.utimesSync(`${folder}/new`, 5, 5);
  return String([...seen, fs.statSync(`${folder}/new`).mtimeMs]) === String([first, first, second, second, second, second, 5000]);
}

function child() {
  const sleeper = spawn('sleep', ['0.02'], {stdio: 'ignore'});
  sleeper.unref();
  return once(sleeper, 'exit');
}

function rejects() {
  const promise = Promise.reject(new Error('nobody waits for this'));
  return variant ? true : promise.catch(() => true);
}

const throws = () => setTimeout(() => JSON.parse('nobody waits for this'), 1);

if (variant === 'listens') process.on(name === 'rejects' ? 'unhandledRejection' : 'uncaughtException', () => {});
if (variant === 'at-start') Promise.reject(new Error('nobody waits for this'));
simulate(() => checked({clocks, files, child, rejects, throws}[name]));
