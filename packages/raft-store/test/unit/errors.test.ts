import { KvError } from '@ds/kv';
import { expect, it } from 'vitest';
import { UncertainCommit } from '../../src/coordinator/parallel-commit.ts';
import { asTxnError } from '../../src/coordinator/transaction.ts';

it('an uncertain commit states its reason once in its chain of causes', () => {
  const lost = new KvError('KV_UNCERTAIN', 'no quorum responded');
  const uncertain = new UncertainCommit(lost, { id: 'id', participants: [0, 1], layoutEpoch: 1 });
  const error = asTxnError(uncertain);
  expect(error).toMatchObject({ code: 'TXN_UNCERTAIN', cause: { code: 'KV_UNCERTAIN' } });
  const messages: string[] = [];
  for (let link = error; link instanceof Error; link = link.cause) messages.push(link.message);
  expect(messages.filter((message) => message.includes(lost.message))).toHaveLength(1);
});

it('an unconfirmed commit without writes is unavailable, and not in doubt', () => {
  const lost = new KvError('KV_UNCERTAIN', 'no quorum responded');
  const uncertain = new UncertainCommit(lost, { id: 'id', participants: [0], layoutEpoch: 1 });
  expect(asTxnError(uncertain, false)).toMatchObject({ code: 'TXN_UNAVAILABLE' });
});
