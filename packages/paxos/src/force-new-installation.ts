/** Disaster recovery: starts a new installation from the data of one member. */
import { callable, checkOptions, withByteStore } from '@ds/internal';
import type { KeyValueStore, WithTypedView } from '@ds/storage';
import {
  encodeIdentity,
  IDENTITY_KEY,
  newIdentity,
  randomId,
  readIdentity,
  wrongStore,
} from './member/identity-record.ts';
import { STORE } from './options.ts';
import { voteForLearnedValues } from './registers/acceptors.ts';

/** The options of {@link forceNewInstallation}. */
export interface ForceNewInstallationOptions {
  /** The engine of the member whose data is to survive. That member must be closed. */
  readonly store: KeyValueStore;
  /** Returns a number in [0, 1), for the new id. @default Math.random */
  readonly random?: (() => number) | undefined;
}

/**
 * Makes one member's data the start of a new installation, after a majority of the disks is lost or
 * to change the members. Close the engine afterwards, and start every member on a copy of it.
 * Decisions that this member has not seen are lost.
 *
 * @returns the new installation id
 * @throws {PaxosError} `PAXOS_WRONG_STORE` if the engine is in use, or holds no member's data
 * @example
 * await forceNewInstallation({ store });
 * await store.close(); // then copy its directory to every member
 */
export async function forceNewInstallation(
  options: WithTypedView<ForceNewInstallationOptions>,
): Promise<string> {
  const fields = { ...STORE, random: callable };
  const { store, random = Math.random } = withByteStore(
    checkOptions('forceNewInstallation', options, fields),
  );
  const stored = readIdentity(store);
  if (!stored?.installation) {
    throw wrongStore('has never been part of an installation', 'choose a member that has data');
  }
  if (stored.kind === 'registers') await voteForLearnedValues(store);
  const installation = randomId(random).toString(36);
  const seed = { ...newIdentity(stored.kind, null, [], random), installation };
  await store.write([{ type: 'put', key: IDENTITY_KEY, value: encodeIdentity(seed) }], {
    durable: true,
  });
  return installation;
}
