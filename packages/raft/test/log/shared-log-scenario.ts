/**
 * The logs of several groups append, sync, compact and close through one shared log, on a disk that
 * crashes, fails or fills up at a random call, also during recovery. Or all files of one group
 * start to fail.
 *
 * Invariants: a log that reopens has every entry whose sync has resolved, unless it was compacted,
 * and without the shared log it has them too or refuses to open; the failure of one group's files
 * stops no other group.
 */
import assert from 'node:assert/strict';
import { drawInteger, drawOne, SimDisk, seededRandom } from '@ds/sim';
import { readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { initialConfiguration } from '../../src/configuration/configuration.ts';
import { openRaftLog, type RaftLog } from '../../src/index.ts';
import { LOCK_NAME } from '../../src/log/log-names.ts';
import { namesIn } from '../../src/node/markers.ts';
import { SharedLog } from '../../src/shared-log/shared-log.ts';

const GROUPS = ['x', 'y', 'z'];
const BROKEN_GROUP = 'z';
const LIVES = 4;
const SYNCS_PER_LIFE = 40;
const IDENTITY = { self: 'a', clusterId: 'test', segmentBytes: 4096 };
const configuration = initialConfiguration([]);

const commandOf = (group: string, index: number): Uint8Array =>
  new Uint8Array(40 + ((index * 97) % 500)).fill(group.charCodeAt(0) + index);

const isAssertionError = (error: unknown): boolean => error instanceof assert.AssertionError;

export async function runSharedLog(
  seed: number,
): Promise<{ sharedSyncs: number; faults: number; brokenGroups: number; refusals: number }> {
  const random = seededRandom(seed, 'shared log');
  const disk = new SimDisk({ random });
  const acknowledged = new Map(GROUPS.map((group) => [group, 0]));
  const counts = { sharedSyncs: 0, faults: 0, brokenGroups: 0, refusals: 0 };
  /** The groups that have made all their appends in this life, and closed. */
  const finished = new Set<string>();

  function verify(group: string, log: RaftLog): void {
    const { base, lastIndex } = log.recovered();
    assert.ok(lastIndex >= acknowledged.get(group)!, `group ${group} lost synced entries`);
    if (lastIndex === base.index) return;
    for (const { index, command } of log.read(base.index + 1, lastIndex, 2 ** 30)) {
      assert.deepEqual(command, commandOf(group, index));
    }
  }

  async function append(group: string, log: RaftLog): Promise<void> {
    for (let i = 0; i < SYNCS_PER_LIFE; i += 1) {
      const index = log.recovered().lastIndex + 1;
      const entry = { index, term: 1, kind: 'command', command: commandOf(group, index) } as const;
      const compact = index % 16 === 0 ? { index: index - 4, term: 1, configuration } : undefined;
      log.write({ entries: [entry], compact });
      await log.sync();
      acknowledged.set(group, index);
      if (index % 7 === 0) assert.deepEqual(log.read(index, index, 1)[0]!.command, entry.command);
    }
  }

  /** Without `isShared`, the groups open as release 0.3.0 would open them. */
  async function live(isShared: boolean, writes: boolean): Promise<void> {
    const fileSystem = disk.fileSystem();
    const shared = new SharedLog({ ...IDENTITY, fileSystem, directory: '/groups' });
    if (isShared) await shared.recover();
    const runGroup = async (group: string): Promise<void> => {
      await shared.prepare(group);
      const own = isShared ? shared.fileSystemOf(group) : fileSystem;
      const log = await openRaftLog({
        ...IDENTITY,
        fileSystem: own,
        directory: `/groups/${group}/log`,
      });
      verify(group, log);
      if (!writes) return;
      await append(group, log);
      await log.close();
      await shared.detach(group);
      finished.add(group);
    };
    const results = await Promise.allSettled(GROUPS.map(runGroup));
    const errors = results.flatMap((result) =>
      result.status === 'rejected' ? [result.reason] : [],
    );
    if (errors.length > 0) throw errors.find(isAssertionError) ?? errors[0];
    await shared.close();
  }

  /** Opens a copy of each group's log, as an operator might who rescues only that directory. */
  async function openCopies(): Promise<void> {
    const source = disk.fileSystem();
    for (const group of GROUPS) {
      const directory = `/groups/${group}/log`;
      const fileSystem = new MemoryFileSystem();
      fileSystem.mkdir(directory);
      for (const name of namesIn(source, directory).filter((each) => !each.startsWith(LOCK_NAME))) {
        const file = fileSystem.open(`${directory}/${name}`, { mode: 'create' });
        file.write(0, readWholeFile(source, `${directory}/${name}`));
        file.close();
      }
      try {
        verify(group, await openRaftLog({ ...IDENTITY, fileSystem, directory }));
      } catch (error) {
        if (!String(error).includes('shared log')) throw error;
        counts.refusals += 1;
      }
    }
  }

  let isClosedCleanly = false;
  for (let life = 0; life < LIVES; life += 1) {
    const faultAt = disk.calls + drawInteger(random, 0, 900);
    const fault = drawOne(random, ['crash', 'crash', 'crash', 'fail', 'full', 'group'] as const);
    finished.clear();
    let hasFaulted = false;
    disk.onCall(({ operation, path }) => {
      if (operation === 'datasync' && path.includes('/shared.')) counts.sharedSyncs += 1;
      if (fault === 'group') {
        const isBroken = disk.calls >= faultAt && path.startsWith(`/groups/${BROKEN_GROUP}/`);
        hasFaulted ||= isBroken;
        return isBroken ? 'fail' : 'ok';
      }
      if (hasFaulted || disk.calls < faultAt) return 'ok';
      hasFaulted = true;
      return fault;
    });
    try {
      await live(true, true);
      isClosedCleanly = !hasFaulted;
    } catch (error) {
      if (!hasFaulted || isAssertionError(error)) throw error;
      isClosedCleanly = false;
      counts.faults += 1;
    }
    if (fault === 'group' && hasFaulted) {
      const stopped = GROUPS.filter((group) => group !== BROKEN_GROUP && !finished.has(group));
      assert.deepEqual(stopped, [], 'the failure of one group has stopped others');
      counts.brokenGroups += 1;
    }
    disk.onCall(undefined);
    disk.crash(random() < 0.25 ? 'process' : 'random');
    await openCopies();
  }
  await live(!isClosedCleanly, false);
  return counts;
}
