// A Map behind a plain request/response loop.
import readline from 'node:readline';

const map = new Map();
readline.createInterface({input: process.stdin}).on('line', (line) => {
  const {id, op, topic, payload} = JSON.parse(line);
  if (op === 'commit') map.set(topic, payload);
  process.stdout.write(`${JSON.stringify({id, outcome: 'ok', entry: {payload: map.get(topic)}})}\n`);
});
