import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packagePages, ROOT } from '../rules/repository.ts';

it.each(packagePages().map(({ folder }) => folder))(
  '%s tests its argument validation',
  (folder) => {
    const file = `${folder}/test/unit/validation.test.ts`;
    const advice = `${file} is missing: call sweepValidation of @ds/internal/sweep, see CONTRIBUTING.md`;
    const names = ['.test', '.heavy.test', '.slow.test'].map((tier) => file.replace('.test', tier));
    const hasSweep = names.some((name) => existsSync(join(ROOT, name)));
    expect(hasSweep, advice).toBe(true);
  },
);
