import { transportConformance } from '@ds/transport/conformance';
import { describe, expect, it } from 'vitest';
import { Cluster } from '../support/cluster.ts';

describe('nodes with static peers', () => {
  transportConformance({ describe, it, expect, create: () => new Cluster() });
});

describe('nodes with peers added at runtime', () => {
  transportConformance({ describe, it, expect, create: () => new Cluster({ told: true }) });
});
