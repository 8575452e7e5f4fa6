import { LIBRARY_FORMATS } from '../formats/index.ts';
import { testGoldens } from './golden-files.ts';

testGoldens(LIBRARY_FORMATS, () => undefined);
