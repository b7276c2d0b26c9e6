// Cycles in every state that a screen may meet them in, made of the four that were recorded. Pure.

export function cyclesOf({ placed, tied, refused, preempting }) {
  return {
    placed,
    tied,
    refused,
    preempting,
    lost: { ...refused, lost: 'The plugin QuietNodes is no longer installed.' },
    ineligible: { ...preempting, preemption: { ...refused.preemption, ineligible: 'its preemptionPolicy is Never' } },
    untimed: { ...placed, tasks: [] },
  };
}
