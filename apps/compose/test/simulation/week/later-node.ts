/** The tutorial's `openNode`, with the rules and sagas of a later release. */
import { ClusterCache } from '@ds/cache/cluster';
import { openRaftMember } from '@ds/raft';
import { openRaftJournal } from '@ds/raft/journal';
import { openRing } from '@ds/raft/ring';
import { serveLimiters } from '@ds/ratelimit/distributed';
import { CloseStack } from '@ds/resilience';
import { openSagas } from '@ds/saga';
import { openLsmStore as openStore } from '@ds/storage-lsm';
import { founders, type openNode, pageCache } from '../../../tutorial/node.ts';
import { type LaterRelease, laterRules } from './later-rules.ts';
import { laterSagas, type Mailer } from './later-sagas.ts';

export async function openLaterNode(
  release: LaterRelease,
  mailer: Mailer,
  ...[ports, host, payments]: Parameters<typeof openNode>
) {
  const { transport, clock, random } = ports;
  const group = (name: string) => ({ name, directory: `data/${transport.self}/${name}` });
  await using parts = new CloseStack();
  const ring = parts.use(
    await openRing({ ...ports, ...host, ...group('ring'), members: founders }),
  );
  const rules = laterRules(release);
  const db = parts.use(await openRaftMember({ ring, ...group('shop'), openStore, ...rules }));
  const journal = parts.use(await openRaftJournal({ ring, ...group('sagas'), openStore }));
  const pages = parts.use(new ClusterCache({ ...ports, ...pageCache, view: ring.view }));
  parts.use(serveLimiters({ ...ports, view: ring.view }));
  const definitions = laterSagas(release, db, payments, mailer);
  const sagas = parts.use(await openSagas({ journal, sagas: definitions, clock, random }));
  await ring.ready();
  return { ring, db, journal, pages, sagas, close: parts.move().close };
}
