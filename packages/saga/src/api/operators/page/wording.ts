/** The part of the page's script that puts durations, states and step names into an operator's words. */
import { START } from '../../../core/function-state.ts';

export const WORDING: string = `
function span(ms) {
  if (ms < 1000) return Math.round(ms) + ' ms';
  if (ms < 120000) return (ms / 1000).toFixed(1) + ' s';
  if (ms < 7200000) return Math.round(ms / 60000) + ' min';
  if (ms < 172800000) return Math.round(ms / 3600000) + ' h';
  return Math.round(ms / 86400000) + ' days';
}

/** Whether this step only starts a child. To the operator it is part of the child's own step. */
const startsChild = (step) => step.endsWith('${START}');

/**
 * A stored name has suffixes after '#': a number if the function has used the name before, and a
 * word for what the coordinator did with the operation.
 */
function nameOf(step) {
  const [name, ...suffixes] = step.split('#');
  const use = suffixes.find((suffix) => /^\\d+$/.test(suffix));
  const isRepeated = suffixes.some((suffix) => /^(retry|rerun)/.test(suffix));
  return name + (use ? ' (' + use + ')' : '') + (isRepeated ? ', retried' : '');
}

const BADGE_TONES = { completed: 'done', compensated: 'undone', abandoned: 'failed', parked: 'parked', waiting: 'waited', asleep: 'waited' };

function toned(tag, className, tone, textContent = '') {
  const element = el(tag, { className, textContent });
  element.dataset.tone = tone ?? '';
  return element;
}

const badge = (state) => toned('span', 'badge', BADGE_TONES[state], state);
const plain = (value) => (typeof value === 'string' ? value : JSON.stringify(value));
const priorityOf = (priorityMs) => 'ahead by ' + span(priorityMs);

/** What the function and its running steps have last reported. */
function progressOf({ progress, stepProgress = {} }) {
  const ofSteps = Object.entries(stepProgress).map(([step, value]) => nameOf(step) + ': ' + plain(value));
  return [...(progress === undefined ? [] : [plain(progress)]), ...ofSteps].join('; ');
}`;
