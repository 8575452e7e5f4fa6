/** A simulated client that, like one of 0.4.0, names no format. So its stores are layered. */
import type { Transport } from '@ds/transport';
import type { ClusterHandle } from '../../src/index.ts';
import { RAFT_STORE_FORMAT } from '../../src/stores/catalog-records.ts';
import * as clientModule from '../../src/stores/client/client-stores.ts';
import { CLIENT_CHANNEL } from '../../src/stores/keys-and-channels.ts';
import { connectSimulated } from '../simulated-member.ts';
import type { SimulatedCluster } from '../stores/simulated-cluster.ts';

function withoutFormat<T>(message: T): T {
  if (Array.isArray(message)) return message.map(withoutFormat) as T;
  if (typeof message !== 'string') return message;
  return message.replace(new RegExp(`,${RAFT_STORE_FORMAT}(,false)?]$`), ']') as T;
}

class OldClientStores extends clientModule.ClientStores {
  constructor(parts: clientModule.ClientStoresParts) {
    const { transport } = parts;
    const channel: Transport['channel'] = (name, decode) => {
      const opened = transport.channel(name, decode);
      if (!name.includes(CLIENT_CHANNEL)) return opened;
      return { ...opened, send: (to, message) => opened.send(to, withoutFormat(message)) };
    };
    super({ ...parts, transport: { ...transport, channel } });
  }
}

export function connectAsOldClient(cluster: SimulatedCluster, id: string): Promise<ClusterHandle> {
  const storesModule = { ...clientModule, ClientStores: OldClientStores };
  cluster.world.addNode(id, (environment) =>
    connectSimulated(environment, undefined, { storesModule }),
  );
  return cluster.member(id);
}
