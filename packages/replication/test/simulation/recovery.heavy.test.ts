import { it } from 'vitest';
import { RECOVERY } from './recovery.ts';

for (const [title, schedule] of Object.entries(RECOVERY)) it(title, schedule);
