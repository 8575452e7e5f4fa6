import { recordEvents } from '@ds/internal/channels';
import { expect, it } from 'vitest';
import { OperatorAlerts } from '../../src/driver/monitoring/alerts.ts';

it('publishes an operator alert once, and again when it recurs', () => {
  const problems = recordEvents('ds:raft:problem');
  const alerts = new OperatorAlerts({ self: 'a', onProblem: () => {} });
  const message = { node: 'a', problem: 'the disk is full' };
  alerts.raise('disk', message.problem);
  alerts.raise('disk', message.problem);
  expect(problems).toEqual([message]);
  alerts.clear('disk');
  alerts.raise('disk', message.problem);
  expect(problems).toEqual([message, message]);
});
