import { kvConformance } from '@ds/kv/conformance';
import { describe, it } from 'vitest';
import { modelConformance, TOPOLOGIES } from './model-store.ts';

for (const [name, guarantees] of Object.entries(TOPOLOGIES))
  kvConformance({ describe, it }, `a model of ${name}`, modelConformance(guarantees));
