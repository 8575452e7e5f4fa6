import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packagePages, ROOT } from '../rules/repository.ts';

it.each(packagePages().map(({ folder }) => folder))(
  '%s tests its argument validation',
  (folder) => {
    const file = `${folder}/test/unit/validation.test.ts`;
    const advice = `${file} is missing: call sweepValidation of @ds/internal/sweep, see CONTRIBUTING.md`;
    expect(existsSync(join(ROOT, file)), advice).toBe(true);
  },
);
