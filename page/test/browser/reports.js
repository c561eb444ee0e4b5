// Reports of recorded histories, made by the program under test.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const program = process.env.PAGE_PROGRAM ?? fileURLToPath(new URL('../../../build/release/causalcheck', import.meta.url));
if (!existsSync(program)) throw new Error(`there is no ${program}: build it (scripts/build release), or name the program causalcheck in PAGE_PROGRAM`);
export const fixtures = process.env.PAGE_FIXTURES;
export const shots = process.env.PAGE_SHOTS ?? mkdtempSync(join(tmpdir(), 'causalcheck-shots-'));
mkdirSync(shots, { recursive: true });
export const folder = mkdtempSync(join(tmpdir(), 'causalcheck-reports-'));

/** Runs the program; any exit code up to 2 is an answer. */
export function causalcheck(...args) {
  const ran = spawnSync(program, args, { encoding: 'utf8', cwd: folder, maxBuffer: 1 << 28 });
  if (ran.status === null || ran.status > 2) throw new Error(`causalcheck ${args.join(' ')}: ${ran.stderr}`);
  return ran.stdout;
}

/** Pastes a command into a shell. */
export const paste = (command) => spawnSync('bash', ['-c', command], {
  encoding: 'utf8', cwd: folder, env: { ...process.env, PATH: `${dirname(program)}:${process.env.PATH}` },
});

/** Starts the program and waits for its address. */
export async function serve(...args) {
  const child = spawn(program, ['serve', ...args], { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
  const url = await new Promise((resolve, reject) => {
    let text = '';
    child.stdout.on('data', (bytes) => {
      text += bytes;
      const found = /(http:\/\/\S+)/.exec(text);
      if (found) resolve(found[1]);
    });
    child.on('exit', () => reject(new Error(`serve ended: ${text}`)));
  });
  return { url, child };
}

/** The URL of the report of a history (a path). */
export function reportOf(history, name, ...args) {
  const file = join(folder, `${name}.html`);
  causalcheck('report', history, '-o', file, ...args);
  return { file, url: pathToFileURL(file).href };
}

export function historyOf(name, lines) {
  const file = join(folder, `${name}.jsonl`);
  writeFileSync(file, lines.map((line) => JSON.stringify(line)).join('\n'));
  return file;
}

/** The dinner of the docs: B asks, C answers, and A is shown the answer first. */
export const dinner = () => historyOf('dinner', [
  { format: 'causalcheck-history', version: 1, clients: ['A', 'B', 'C'], backend: { slots: 'sparse', reads: 'feed', level: 'causal' } },
  { client: 'B', op: 'write', topic: 'chat', msg: 'B1', slot: 1, outcome: 'ok', start: 1, end: 2 },
  { client: 'C', op: 'read', topic: 'chat', msg: 'B1', slot: 1, outcome: 'ok', start: 3, end: 4 },
  { client: 'C', op: 'write', topic: 'chat', msg: 'C2', slot: 2, outcome: 'ok', start: 5, end: 6 },
  { client: 'A', op: 'read', topic: 'chat', msg: 'C2', slot: 2, outcome: 'ok', start: 7, end: 8 },
  { client: 'A', op: 'read', topic: 'chat', msg: 'B1', slot: 1, outcome: 'ok', start: 9, end: 10 },
  { client: '_drain', op: 'read', topic: 'chat', msg: 'B1', slot: 1, outcome: 'ok', start: 11, end: 12 },
  { client: '_drain', op: 'read', topic: 'chat', msg: 'C2', slot: 2, outcome: 'ok', start: 13, end: 14 },
]);

export { execFileSync };
