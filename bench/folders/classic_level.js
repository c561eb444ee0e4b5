// classic-level as a store in a folder. With the argument `loop` it prints how often a second it can copy, open and read one.
'use strict';
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const {serveFolder} = require('../../libraries/node');

const {ClassicLevel} = require(`${process.env.PACKAGES}/node_modules/classic-level`);

/** @param {string} folder */
async function open(folder) {
  const db = new ClassicLevel(folder);
  await db.open();
  return {
    put: (/** @type {string} */ key, /** @type {string} */ value) => db.put(key, value, {sync: true}),
    get: (/** @type {string} */ key) => db.get(key),
    delete: (/** @type {string} */ key) => db.del(key, {sync: true}),
    close: () => db.close(),
  };
}

async function loop() {
  const home = fs.mkdtempSync(path.join(os.tmpdir(), 'loop-')), first = `${home}/first`, copy = `${home}/copy`;
  const filled = await open(first);
  for (let i = 0; i < 24; i++) await filled.put(`k${i % 4}`, 'v'.repeat(300));
  await filled.close();
  let rounds = 0;
  for (const until = performance.now() + 2000; performance.now() < until; rounds++) {
    fs.cpSync(first, copy, {recursive: true});
    const store = await open(copy);
    for (let i = 0; i < 4; i++) await store.get(`k${i}`);
    await store.close();
    fs.rmSync(copy, {recursive: true});
  }
  fs.rmSync(home, {recursive: true});
  console.log(String(Math.round(rounds / 2)));
}

/** Opens a new store, and then the folder that a power loss leaves if only its first rename and its synced data survive. */
async function confirm() {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'confirm-'));
  await (await open(`${folder}/whole`)).close();
  fs.writeFileSync(`${folder}/CURRENT`, 'MANIFEST-000001\n');
  fs.writeFileSync(`${folder}/MANIFEST-000001`, '');
  console.log(await open(folder).then(() => 'it opens', (error) => `${error}: ${error.cause}`));
  fs.rmSync(folder, {recursive: true});
}

if (process.argv[2] === 'loop') loop();
else if (process.argv[2] === 'confirm') confirm();
else serveFolder(open);
