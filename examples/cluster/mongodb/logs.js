// The sessions of adapter.js over logs, for scripts/mongodb. A topic is an array in one document.
// Each read shows the order of all writes, so a failure names every session guarantee that it breaks.
'use strict';
const {MongoClient} = require('mongodb');
const causalcheck = require('../../../libraries/node/causalcheck.js');

const {READ_CONCERN = 'majority', WRITE_CONCERN = 'majority'} = process.env;
const hosts = causalcheck.nodes();
const options = `heartbeatFrequencyMS=500&serverSelectionTimeoutMS=1000&socketTimeoutMS=3000&retryWrites=false`;
const set = new MongoClient(`mongodb://${hosts}/?replicaSet=rs&${options}&readConcernLevel=${READ_CONCERN}&w=${WRITE_CONCERN}`);
const members = Object.fromEntries(hosts.map((host) => [host, new MongoClient(`mongodb://${host}/?directConnection=true&${options}`)]));

/** @param {MongoClient} client @returns {import('mongodb').Collection<{_id: string, all: string[]}>} */
const topics = (client) => client.db('test').collection('topics');

/** @param {import('mongodb').ClientSession} [session] */
const log = (session) => ({
  /** @param {string} _id @param {string} message */
  async commit(_id, message) {
    const after = await topics(set).findOneAndUpdate({_id}, {$push: {all: message}}, {session, upsert: true, returnDocument: 'after'});
    return Number(after?.all.length) - 1;
  },
  read: async (/** @type {string} */ _id) => (await topics(set).findOne({_id}, {session}))?.all ?? [],
});

/** A client that reconnects carries its times over. @param {string} _client @param {any} times */
function connect(_client, times) {
  const session = set.startSession({causalConsistency: true});
  if (times?.clusterTime) session.advanceClusterTime(times.clusterTime);
  if (times?.operationTime) session.advanceOperationTime(times.operationTime);
  return {...log(session), close: () => ({clusterTime: session.clusterTime, operationTime: session.operationTime})};
}

/** @param {MongoClient} client @returns {Promise<MongoClient>} */
const connected = (client) => client.connect().catch(() => connected(client));
const settings = {electionTimeoutMillis: 1000, heartbeatIntervalMillis: 200};
members[hosts[0]].db('admin').command({replSetInitiate: {_id: 'rs', members: hosts.map((host, _id) => ({_id, host})), settings}})
  .catch((error) => error.codeName === 'AlreadyInitialized' || Promise.reject(error))
  .then(() => Promise.all([set, ...Object.values(members)].map(connected)))
  .then(() => causalcheck.serve({
    ...log(),
    connect,
    readAt: async (host, _id) => (await topics(members[host]).findOne({_id}, {readConcern: {level: 'local'}}))?.all ?? [],
    findLeader: async () => (await set.db('admin').command({hello: 1})).primary,
  }));
