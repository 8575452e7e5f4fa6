import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@ds/demo';
import { ownVersion } from '../contender.ts';
import { IDS, runDetectionRound } from './load.ts';

const MEMBER = fileURLToPath(new URL('member.js', import.meta.url));
const ports = await freePorts(IDS.length);
const key = randomUUID();

await runDetectionRound(
  {
    name: '@ds/gossip',
    version: ownVersion('@ds/gossip'),
    configuration: '5 processes, lan preset with 4 retransmits, WebSockets',
  },
  {
    commands: IDS.map((id, i) => [process.execPath, MEMBER, id, `${ports[i]}`, `${ports[0]}`, key]),
    ready: 'listening',
    joined: (id) => `${id} alive`,
    failed: (id) => `${id} dead`,
  },
);
