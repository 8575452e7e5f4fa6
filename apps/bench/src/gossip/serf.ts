/** Serf's lan profile has the probe, suspicion and gossip settings of our lan preset. */

import { freePorts } from '@ds/demo';
import { IDS, runDetectionRound, serfVersion } from './load.ts';

const addresses = (await freePorts(2 * IDS.length)).map((port) => `127.0.0.1:${port}`);

await runDetectionRound(
  {
    name: 'serf',
    version: serfVersion() ?? 'unknown',
    configuration: '5 processes, lan profile, UDP',
  },
  {
    commands: IDS.map((id, i) => [
      'serf',
      'agent',
      '-profile=lan',
      `-node=${id}`,
      `-bind=${addresses[i]}`,
      `-advertise=${addresses[i]}`,
      `-rpc-addr=${addresses[IDS.length + i]}`,
      ...(i === 0 ? [] : [`-join=${addresses[0]}`]),
    ]),
    ready: 'Serf agent running',
    joined: (id) => `EventMemberJoin: ${id}`,
    failed: (id) => `EventMemberFailed: ${id}`,
  },
);
