// One cache for all clients, as in a web server, in front of a slow second tier.
import {simulate, gated} from 'causalcheck/simulation';
import {Cacheable, Keyv} from 'cacheable';

simulate(() => {
  const store = gated(new Map(), {reads: ['get'], writes: ['set', 'delete']});
  const cache = new Cacheable({secondary: new Keyv({store})});
  return {put: (key, value) => cache.set(key, value), get: (key) => cache.get(key)};
});
