/** The operator page's own CSS. A colour means the same in a badge, the timeline and the history. */
export const STYLE = `
body { max-width: 80rem }
nav, #actions, #legend { display: flex; flex-wrap: wrap; align-items: baseline; gap: .4rem; margin: .6rem 0 }
main { display: grid; grid-template-columns: minmax(17rem, 1fr) minmax(0, 1.9fr); gap: .3rem 2rem }
#states { grid-column: 1 / -1 }
h3 { font-size: .95rem; margin: 1.4rem 0 .4rem }
#login:not([hidden]) ~ * { display: none }
#refusal:not([hidden]) { position: sticky; top: 0; z-index: 1; display: flex; align-items: center; gap: 1rem; padding: .5rem .8rem; margin: .5rem 0; border: 1px solid var(--bad); border-radius: .4rem; background: Canvas }
#refusal p { flex: 1; min-width: 0; margin: 0; color: var(--bad); overflow-wrap: anywhere }
#filters { display: grid; grid-template-columns: 1fr 1fr 1fr; gap: .4rem; margin-bottom: .5rem }
#filters input { min-width: 0 }
#filters input:disabled { opacity: .4 }
#search { grid-column: 1 / -1 }
#sagas, #events, #legend { list-style: none; padding: 0 }
#sagas, #events { margin: 0 }
#sagas button { display: flex; flex-wrap: wrap; justify-content: space-between; align-items: baseline; gap: 0 1rem; width: 100%; padding-block: .35rem; text-align: left }
#sagas button { border: 0; border-bottom: 1px solid var(--line); border-radius: 0 }
#sagas button:hover, #sagas [aria-current] { background: #8882 }
#sagas b { font-weight: 500; overflow-wrap: anywhere }
#sagas small { width: 100%; overflow: hidden; text-overflow: ellipsis; white-space: nowrap }
#sagas .reason { color: var(--bad) }
#title { margin: 0 0 .2rem }
#state { overflow-wrap: anywhere }
#back { display: none; margin-bottom: .6rem }
#absent { margin-top: .2rem }
#absent:empty { display: none }
.problem { border-left: .3rem solid var(--bad); padding: .2rem .7rem; margin: .7rem 0; overflow-wrap: anywhere }
#facts div { margin: .3rem 0; overflow-wrap: anywhere }
#facts button { margin: 0 .3rem .2rem 0 }

.lane { display: grid; grid-template-columns: minmax(0, 1fr) 3fr 4rem; gap: .7rem; align-items: center; margin: .3rem 0 }
.lane span { overflow-wrap: anywhere }
.track { position: relative; height: 1.3rem; background: #8881; border-radius: .3rem }
.bar { position: absolute; top: 0; bottom: 0; min-width: .4rem; border-radius: .3rem; background: var(--tone) }
#legend { gap: 0 1rem; font-size: .85em; color: var(--muted) }
.dot { display: inline-block; width: .7em; height: .7em; margin-right: .45em; border-radius: 50%; background: var(--tone) }
.badge { padding: 0 .5em; border-radius: 1em; font-size: .85em; white-space: nowrap; border: 1px solid var(--tone); background: color-mix(in srgb, var(--tone) 16%, transparent) }
[data-tone] { --tone: #8a8f98 }
[data-tone=done] { --tone: var(--good) }
[data-tone=waited] { --tone: #c9a227 }
[data-tone=failed] { --tone: #e8730c }
[data-tone=parked] { --tone: var(--bad) }
[data-tone=undone] { --tone: var(--accent) }
[data-tone=undo-failed] { --tone: #a23fd1 }

#events li { display: grid; grid-template-columns: 8.5rem minmax(0, 1fr); gap: 0 .7rem; padding: .25rem 0; border-bottom: 1px solid var(--line) }
#events time, #events summary { color: var(--muted); font-size: .85em; font-variant-numeric: tabular-nums }
#events time { padding-top: .15em }
#events div { padding-left: 1.15em; overflow-wrap: anywhere }
#events .dot { margin-left: -1.15em }
#events details { margin: 0 }
details { margin-top: 1rem }
pre { white-space: pre-wrap; overflow-wrap: anywhere; font-size: .85em; margin: .3rem 0 }

/* A phone shows either the list or the chosen saga. */
@media (max-width: 45rem) {
  main, #events li { grid-template-columns: minmax(0, 1fr) }
  .choosing #chosen, :not(.choosing) > :is(#states, #many) { display: none }
  #back { display: block }
  .lane { grid-template-columns: 1fr 4rem; row-gap: 0 }
  .lane span:first-child { grid-column: 1 / -1 }
}`;
