// Causally consistent sessions of a MongoDB replica set.
'use strict';
const {MongoClient} = require('mongodb');
const {nodes} = require('../../../libraries/node/causalcheck.js');
const {serve} = require('../../../libraries/node/api.js');

const {READ_CONCERN = 'majority', WRITE_CONCERN = 'majority'} = process.env;
const hosts = nodes();
const options = `heartbeatFrequencyMS=500&serverSelectionTimeoutMS=1000&socketTimeoutMS=3000&retryWrites=false&retryReads=false`;
const set = new MongoClient(`mongodb://${hosts}/?replicaSet=rs&${options}&readConcernLevel=${READ_CONCERN}&w=${WRITE_CONCERN}`);
const members = Object.fromEntries(hosts.map((host) => [host, new MongoClient(`mongodb://${host}/?directConnection=true&${options}`)]));

/** @param {MongoClient} client @returns {import('mongodb').Collection<{_id: string, value: string}>} */
const pairs = (client) => client.db('test').collection('pairs');

/** @param {import('mongodb').ClientSession} [session] */
const verbs = (session) => ({
  put: (/** @type {string} */ _id, /** @type {string} */ value) => pairs(set).updateOne({_id}, {$set: {value}}, {session, upsert: true}),
  get: async (/** @type {string} */ _id) => (await pairs(set).findOne({_id}, {session}))?.value,
  delete: (/** @type {string} */ _id) => pairs(set).deleteOne({_id}, {session}),
});

/** A client that reconnects carries its times over. @param {string} _client @param {any} times */
function connect(_client, times) {
  const session = set.startSession({causalConsistency: true});
  if (times?.clusterTime) session.advanceClusterTime(times.clusterTime);
  if (times?.operationTime) session.advanceOperationTime(times.operationTime);
  return {...verbs(session), close: () => ({clusterTime: session.clusterTime, operationTime: session.operationTime})};
}

/** @param {MongoClient} client @returns {Promise<MongoClient>} */
const connected = (client) => client.connect().catch(() => connected(client));
const settings = {electionTimeoutMillis: 1000, heartbeatIntervalMillis: 200};
members[hosts[0]].db('admin').command({replSetInitiate: {_id: 'rs', members: hosts.map((host, _id) => ({_id, host})), settings}})
  .catch((error) => error.codeName === 'AlreadyInitialized' || Promise.reject(error))
  .then(() => Promise.all([set, ...Object.values(members)].map(connected)))
  .then(() => serve(() => ({
    ...verbs(),
    connect,
    getAt: async (host, _id) => (await pairs(members[host]).findOne({_id}, {readConcern: {level: 'local'}}))?.value,
    findLeader: async () => (await set.db('admin').command({hello: 1})).primary,
    contract: {consistency: 'causal'},
  })));
