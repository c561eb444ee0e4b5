// The race of cacheable.mjs under fast-check's scheduler, with the same two stops in each storage call.
// The property is written by hand: a client never reads a value of its own that it has replaced.
import {Cacheable, Keyv} from 'cacheable';
import fc from 'fast-check';

const calls = fc.array(fc.constantFrom('put', 'get'), {maxLength: 4});
const result = await fc.check(fc.asyncProperty(fc.scheduler(), calls, calls, async (scheduler, ...clients) => {
  const map = new Map(), stop = () => scheduler.schedule(Promise.resolve());
  const slow = (name) => async (...args) => {
    await stop();
    const found = map[name](...args);
    await stop();
    return found;
  };
  const store = {opts: {}, on() {}, get: slow('get'), set: slow('set'), delete: slow('delete'), clear: slow('clear')};
  const cache = new Cacheable({secondary: new Keyv({store})});
  const correct = clients.map(async (list, client) => {
    const written = [];
    for (const call of list) {
      await stop();
      if (call === 'put') await cache.set('key', written[written.push(`${client}.${written.length}`) - 1]);
      else if (written.slice(0, -1).includes(await cache.get('key'))) return false;
    }
    return true;
  });
  return (await scheduler.waitFor(Promise.all(correct))).every(Boolean);
}), {numRuns: 100_000, endOnFailure: true, seed: Number(process.argv[2])});
console.log(JSON.stringify({failed: result.failed, runs: result.numRuns, error: String(result.errorInstance)}));
