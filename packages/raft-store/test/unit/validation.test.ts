import { sweepValidation } from '@ds/internal/sweep';
import * as exported from '../../src/index.ts';

sweepValidation(exported, { RaftStoreError: 'constructed only by the package' });
