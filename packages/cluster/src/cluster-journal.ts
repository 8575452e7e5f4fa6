/** The journal of a cluster, for members and clients, with the errors that every journal has. */
import { checkOptions } from '@ds/internal';
import { JournalError } from '@ds/journal';
import {
  type ConnectReplicatedJournalOptions,
  connectReplicatedJournal,
  openReplicatedJournal,
  type ReplicatedJournalOptions,
} from '@ds/journal/machine';
import { RaftError } from '@ds/raft';
import type { ClusterJournal, FenceOptions } from './cluster.ts';
import { FENCE } from './cluster-api.ts';
import { MAX_BYTES } from './values.ts';

type Propose = ReplicatedJournalOptions<FenceOptions>['propose'];
type MemberParts = Omit<ReplicatedJournalOptions<FenceOptions>, 'conditions'>;
type ClientParts = Omit<ConnectReplicatedJournalOptions<FenceOptions>, 'conditions'>;

export function openMemberJournal({ propose, readIndex, ...parts }: MemberParts): ClusterJournal {
  return openReplicatedJournal<FenceOptions>({
    ...parts,
    conditions: ['ifHeld'],
    propose: checked(propose),
    readIndex: (options) => readIndex(options).catch(explain),
  });
}

export function openClientJournal({ propose, query, ...parts }: ClientParts): ClusterJournal {
  return connectReplicatedJournal<FenceOptions>({
    ...parts,
    conditions: ['ifHeld'],
    propose: checked(propose),
    query: (question, options) => query(question, options).catch(explain),
  });
}

function checked(propose: Propose): Propose {
  return async (command, { signal, ...fence }) => {
    const given = checkOptions('append', fence, FENCE);
    if (command.length > MAX_BYTES) {
      const size = `${command.length} bytes, and at most ${MAX_BYTES} fit`;
      throw new RangeError(`append: too much at once: ${size}; append less at once`);
    }
    return propose(command, { signal, ...given }).catch(explain);
  };
}

/** What is built on a journal, such as a saga, knows when to try again. */
function explain(cause: unknown): never {
  if (!(cause instanceof RaftError)) throw cause;
  const { code, message: why } = cause;
  const outcome = code === 'RAFT_REFUSED' ? 'nothing has changed' : 'read whether it was done';
  throw new JournalError('JOURNAL_FAILED', `the members did not do it: ${why}; ${outcome}`, {
    cause,
  });
}
