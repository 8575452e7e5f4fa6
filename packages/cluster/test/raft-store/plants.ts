/** Mutants of the commit protocol and of alterations, which a scenario must detect. */
// @boundaries-ignore the test reaches into the store's protocol
import { Driver } from '../../../raft-store/src/alter/driver.ts';
// @boundaries-ignore the test reaches into the store's protocol
import { ParallelCommit } from '../../../raft-store/src/coordinator/parallel-commit.ts';
// @boundaries-ignore the test reaches into the store's protocol
import { ABORTED } from '../../../raft-store/src/format/outcomes.ts';
// @boundaries-ignore the test reaches into the store's protocol
import { CommitProtocol } from '../../../raft-store/src/replica/commit-protocol.ts';
// @boundaries-ignore the test reaches into the store's protocol
import { Locks } from '../../../raft-store/src/replica/locks.ts';
import { runLatePart } from './late-part.ts';
import { runRaftStore } from './scenario.ts';

type Run = (seed: number) => Promise<{ events: number }>;

export function replacing<T, Name extends keyof T>(
  prototype: T,
  name: Name,
  mutate: (sound: T[Name]) => T[Name] & ThisType<T>,
  run: Run = runRaftStore,
): { spoiled: Run; sound: Run } {
  const spoiled: Run = async (seed) => {
    const sound = prototype[name];
    prototype[name] = mutate(sound);
    try {
      return await run(seed);
    } finally {
      prototype[name] = sound;
    }
  };
  return { spoiled, sound: run };
}

export const RAFT_STORE_PLANTS: Readonly<Record<string, { spoiled: Run; sound: Run }>> = {
  'recovery does not fence a part that has yet to arrive': replacing(
    CommitProtocol.prototype,
    'abortUnknown',
    () => () => ABORTED,
    runLatePart,
  ),
  'recovery commits when the first part is prepared': replacing(
    ParallelCommit.prototype,
    'decide',
    () => async (inquiries) => {
      const answers = await Promise.all(inquiries);
      const version = Math.max(0, ...answers.map((each) => ('version' in each ? each.version : 0)));
      return version === 0 ? ABORTED : { status: 'committed', version };
    },
    runLatePart,
  ),
  'a read does not wait for a prepared write': replacing(
    Locks.prototype,
    'writersOf',
    () => () => [],
  ),
  'a prepared part does not lock what it has read': replacing(
    Locks.prototype,
    'add',
    (sound) =>
      function (this: Locks, prepared) {
        const footprint = { ...prepared.footprint, reads: [], spans: [] };
        sound.call(this, { ...prepared, footprint });
      },
  ),
  'a cutover does not replay the last changes': replacing(
    Driver.prototype,
    'drainLogs',
    () => async () => {},
  ),
};
