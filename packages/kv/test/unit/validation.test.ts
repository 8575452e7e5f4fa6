import { sweepValidation } from '@ds/internal/sweep';
import * as exported from '../../src/index.ts';

sweepValidation(exported, {
  KvError: 'constructed only by stores',
  Bookmark: { args: () => [''] },
  createKv: 'takes a backend of any shape; see create-kv.test.ts',
});
