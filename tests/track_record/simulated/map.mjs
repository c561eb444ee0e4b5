// A gated Map, which leaves the number of its steps in the file `steps`.
import {simulate, gated} from 'causalcheck/simulation';
import fs from 'node:fs';

let steps = 0;
const {readSync} = fs;
fs.readSync = (...args) => (++steps, readSync(...args));
process.on('exit', () => fs.writeFileSync('steps', String(steps)));

simulate(() => {
  const map = gated(new Map(), {reads: ['get'], writes: ['set']});
  return {put: (key, value) => map.set(key, value), get: (key) => map.get(key)};
});
