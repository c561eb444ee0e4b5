import {test} from 'causalcheck/node-test';

// For a store on disk, open it in the `folder` that this function gets, and add `folder: true` to the options.
// That brings crashes, power losses and I/O errors.
// `disposable` lets the test destroy all data of the store. Remove it if the store has any that you want to keep.
// `strict` fails the test if something could not be tested, and says how to accept that.
// `jobs` makes runs on each idle processor. Remove it if two stores cannot work at the same time.
test('@name@', () => {
  const store = new Map();  // replace with your store
  return {
    put: (key, value) => store.set(key, value),
    get: (key) => store.get(key),
    delete: (key) => store.delete(key),
    size: () => store.size,
  };
}, {disposable: true, strict: true, jobs: 'auto'});
