/** @private */
export type { ClientRequest, ClientResponse } from './clients/client-protocol.ts';
export type { Interceptor } from './clients/serve-clients.ts';
export {
  forceNewReplica,
  type OpenReplicaOptions,
  openReplica,
  type Replica,
  type ReplicaOptions,
  type StoreLocation,
} from './server/replica.ts';
