// Cycles in every state that a screen may meet them in, made of the four that were recorded. Pure.

export function cyclesOf({ placed, tied, refused, preempting }) {
  return {
    placed,
    tied,
    refused,
    preempting,
    untimed: { ...placed, tasks: [] },
  };
}
