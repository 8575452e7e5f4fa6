/** Names of earlier releases. */
import { type Corruption, type CorruptionOptions, corruptEveryByte } from './corruption.ts';
import { type EnduranceFigures, type EnduranceOptions, runEndurance } from './endurance.ts';
import type { OpenContext } from './engine.ts';
import { findEngineBug, findEngineBugs } from './planted.ts';
import { injectFault, injectFaultEverywhere } from './sweep.ts';

/** @deprecated Use {@link corruptEveryByte}. */
export const damageEverywhere: typeof corruptEveryByte = corruptEveryByte;
/** @deprecated Use {@link runEndurance}. */
export const liveLong: typeof runEndurance = runEndurance;
/** @deprecated Use {@link findEngineBug}. */
export const huntEngineBug: typeof findEngineBug = findEngineBug;
/** @deprecated Use {@link findEngineBugs}. */
export const huntEngineBugs: typeof findEngineBugs = findEngineBugs;
/** @deprecated Use {@link injectFault}. */
export const meetFault: typeof injectFault = injectFault;
/** @deprecated Use {@link injectFaultEverywhere}. */
export const meetFaultEverywhere: typeof injectFaultEverywhere = injectFaultEverywhere;
/** @deprecated Use {@link Corruption}. */
export type Damage = Corruption;
/** @deprecated Use {@link CorruptionOptions}. */
export type DamageOptions = CorruptionOptions;
/** @deprecated Use {@link EnduranceOptions}. */
export type LongLifeOptions = EnduranceOptions;
/** @deprecated Use {@link EnduranceFigures}. */
export type LifeFigures = EnduranceFigures;
/** @deprecated Use {@link OpenContext}. */
export type Place = OpenContext;
