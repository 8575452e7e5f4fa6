/** The part of the page's script that offers the operator actions, and explains their refusals. */
export const ACTIONS = `
/** By the name of the method of Sagas: the button, the request, and what the operator is asked. */
const OPERATOR_ACTIONS = {
  retry: { label: 'Retry', request: 'retry' },
  skip: { label: 'Mark as done', request: 'skip', question: 'Result of the step, as JSON:' },
  compensate: { label: 'Compensate', request: 'compensate', question: 'Its steps will be undone. Reason:' },
  cancel: { label: 'Cancel', request: 'cancel', question: 'The saga will be compensated. Reason:' },
  abandon: { label: 'Give up (abandon)', request: 'giveUp', question: 'Nothing will be compensated. Reason:' },
};

function drawActions(id, { parked }, actions) {
  const button = (action, suffix = '') => {
    const textContent = OPERATOR_ACTIONS[action.name].label + suffix;
    // A double click is one press. Its second click would be refused, or meet another button.
    return el('button', { textContent, onclick: ({ detail }) => detail > 1 || perform(id, action) });
  };
  const skipOf = (step) => actions.find((action) => action.name === 'skip' && action.step === step);
  draw('problems', [id, parked, actions], () =>
    parked.map(({ step, error }) => {
      const name = el('strong', { textContent: step ? nameOf(step) : 'the whole saga' });
      const skip = skipOf(step);
      return el('div', { className: 'problem' }, name, ': ' + error.message + ' ', skip && button(skip));
    }),
  );

  // For a parked saga, Cancel would only be a second name for Compensate.
  const canCompensate = actions.some(({ name }) => name === 'compensate');
  const others = actions.filter(({ name, step }) =>
    name === 'skip' ? !parked.some((each) => each.step === step) : !(name === 'cancel' && canCompensate),
  );
  draw('actions', [id, others], () => others.map((action) => button(action, action.step ? ': ' + nameOf(action.step) : '')));
}

async function perform(id, action) {
  const { name, step } = action;
  const { label, request, question } = OPERATOR_ACTIONS[name];
  const answer = question ? prompt(label + ': ' + id + '\\n' + question) : '';
  if (answer === null) return;
  byId('refusal').hidden = true;
  const refuse = (why) => {
    byId('refusal').firstElementChild.textContent = '“' + label + '” on ' + id + ' ' + why;
    byId('refusal').hidden = false;
  };
  if (name === 'skip' && answer !== '' && !isJson(answer)) {
    return refuse('was not sent. The result must be JSON, in which a text needs double quotes.');
  }

  try {
    if (name === 'skip') await call(request, { id, step }, answer);
    else await call(request, { id, reason: answer || undefined });
  } catch (error) {
    refuse(await explain(id, action, error));
  }
  countedAt = 0;
  await refresh();
}

function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Only possible actions are offered, so a refusal usually means that the saga has moved on. The
 * server's message is written for a programmer; the saga's present status says it better.
 */
async function explain(id, { name, step }, error) {
  if (error.isDown) return 'got no answer, because the server is down. Check the history before you repeat it.';
  if (error.code === 'SAGA_NOT_FOUND') return 'was refused: that saga no longer exists.';
  if (!error.code) return 'failed: ' + error.message;
  const status = await call('show', { id }).catch(() => undefined);
  if (status?.ending) return 'was refused: the saga has ended meanwhile, as ' + status.ending + '.';
  if (error.code === 'SAGA_UNKNOWN_DEFINITION') return 'was refused: no running worker has the code of this saga.';
  if (!status || error.code !== 'SAGA_NOT_POSSIBLE') return 'was refused: ' + error.message;
  const undoes = name === 'cancel' || name === 'compensate';
  if (undoes && status.direction === 'backward') return 'was refused: the saga is already being compensated.';
  if (name !== 'cancel' && status.state !== 'parked') return 'was refused: the saga is no longer parked.';
  if (name === 'skip') return 'was refused: the saga no longer waits at ' + nameOf(step) + '.';
  if (undoes) return 'was refused: the saga has reached a step that cannot be undone.';
  return 'was refused: ' + error.message;
}

byId('dismiss').onclick = () => {
  byId('refusal').hidden = true;
};`;
