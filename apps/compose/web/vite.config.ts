// @boundaries-ignore all pages share one build configuration
import page from '../../../scripts/build/page.ts';

export default { ...page, worker: { format: 'es' } };
