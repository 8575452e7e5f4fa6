import { journalConformance } from '@ds/journal/conformance';
import { describe, expect, it } from 'vitest';
import type { Journal } from '../../src/index.ts';
import { connectReplicatedJournal } from '../../src/internal.ts';
import { openReplicatedJournal } from '../../src/machine.ts';
import { OneMember } from '../one-member.ts';

interface Subject {
  journal: Journal<never>;
  readonly member: OneMember;
  close(): Promise<void>;
}

const KINDS = {
  'on a member of a replicated state machine': (member: OneMember) =>
    openReplicatedJournal(member.options),
  'on a client that reaches a different member with each query': (member: OneMember) =>
    connectReplicatedJournal(member.clientOptions),
};

describe.each(Object.entries(KINDS))('%s', (_, open) => {
  journalConformance<Subject, never>({
    describe,
    it,
    expect,
    create() {
      const member = new OneMember();
      const journal: Journal<never> = open(member);
      const subject: Subject = { journal, member, close: () => subject.journal.close() };
      return subject;
    },
    async reopen(subject) {
      await subject.journal.close();
      subject.journal = open(subject.member);
      return subject.journal;
    },
  });
});
