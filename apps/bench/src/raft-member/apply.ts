import { measureTransfers } from './transfers.ts';

await measureTransfers('apply');
