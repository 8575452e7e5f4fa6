import { type Channel, channel } from 'node:diagnostics_channel';

/** Published with `{ from, to }`, two endpoints, when the client gives up on a member. */
export const failover: Channel = channel('ds:kv:etcd-failover');
