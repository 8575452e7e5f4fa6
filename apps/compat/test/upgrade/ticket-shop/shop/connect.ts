/** The module of `ds-raft backup`. As under 0.16.0, it names only one group. */
import type { BackupRaftGroupOptions } from '@ds/raft';
import { openTransport, settings } from './network.ts';

export default async (): Promise<BackupRaftGroupOptions> => ({
  name: 'shop',
  members: Object.keys(settings.peers),
  transport: await openTransport(),
});
