import { sweepValidation } from '@ds/internal/sweep';
import * as resilience from '../../src/index.ts';

sweepValidation(resilience, {
  Backoff: {
    args: () => [{ initialMs: 1, maxMs: 9, factor: 2, jitter: 'none', random: () => 0.5 }],
    methods: { nextMs: { args: () => [] }, reset: { args: () => [] } },
  },
  Bulkhead: {
    args: () => [{ maxConcurrent: 2, maxQueue: 1 }],
    methods: { run: { args: () => [() => 'done', {}] }, status: { args: () => [] } },
  },
  CloseStack: {
    args: () => [],
    methods: {
      use: { args: () => [new resilience.CloseStack()] },
      defer: { args: () => [() => {}] },
      move: { args: () => [] },
    },
  },
  CircuitBreaker: {
    args: () => [{ failureRate: 0.5, windowMs: 100, minimumCalls: 2, openMs: 5, trials: 1 }],
    methods: {
      run: { args: () => [() => 'done', {}] },
      admit: { args: () => [] },
      outcomeOf: { args: () => [new Error('sick')] },
      report: { args: () => [1, 'success'] },
      open: { args: () => [5] },
      close: { args: () => [] },
      save: { args: () => [] },
      adopt: { args: () => [{ state: 'open', changedAt: 5, openMs: 5 }] },
      status: { args: () => [] },
    },
  },
  ResilienceError: 'made here, and only matched on elsewhere',
  RetryBudget: {
    args: () => [{ ratio: 0.1, capacity: 2 }],
    methods: { call: { args: () => [] }, take: { args: () => [] } },
  },
  hedge: { args: () => [() => 'done', { afterMs: 5, attempts: 2 }] },
  resilient: { args: () => [{ timeoutMs: 50, attempts: 2, maxConcurrent: 2, maxQueue: 1 }] },
  retry: {
    args: () => [() => 'done', { attempts: 2, deadlineMs: 50, backoff: { initialMs: 1 } }],
  },
});
