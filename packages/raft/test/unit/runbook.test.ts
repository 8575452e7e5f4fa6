import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { SEE_RUNBOOK } from '../../src/errors.ts';

const runbook = readFileSync(new URL('../../docs/runbook.md', import.meta.url), 'utf8');

it.each(Object.values(SEE_RUNBOOK))('the runbook has the section of: %s', (pointer) => {
  const [, heading] = pointer.split('"');
  expect(runbook.split(/\r?\n/)).toContain(`## ${heading}`);
});
