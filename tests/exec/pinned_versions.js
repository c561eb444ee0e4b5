// pinned_versions.js [unpins-all]: a map whose snapshots pin their versions against `maintain`. The bug counts no pins.
'use strict';

const {serve} = require('../../libraries/node/api');

serve(() => {
  const versions = new Map();
  let now = 0, pins = [];
  const at = (time, key) => versions.get(key)?.findLast((version) => version.time <= time);
  return {
    put: (key, value) => void versions.set(key, [...versions.get(key) ?? [], {time: ++now, value}]),
    get: (key) => at(now, key)?.value,
    maintain: () => versions.forEach((all, key) => versions.set(key, all.filter((one) => [now, ...pins].some((time) => at(time, key) === one)))),
    snapshot() {
      const time = now;
      pins.push(time);
      const close = () => void (pins = pins.filter((pin, place) => (process.argv[2] === 'unpins-all' ? pin !== time : place !== pins.indexOf(time))));
      return {get: (key) => at(time, key)?.value, close};
    },
  };
}, {disposable: true});
