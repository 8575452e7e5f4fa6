import { openTransport, peers } from './network.ts';

export default async () => ({
  name: ['shop', 'sagas'],
  members: Object.keys(peers),
  transport: await openTransport(`backup-${crypto.randomUUID()}`),
});
