// @ts-check

/** @param {any} state */
export const mayDrawForecast = ({ past, hidesAnswers }) => !past && !hidesAnswers;

/** Whether the page stands just after the latest edit, whose forecast can be drawn. @param {any} state */
export const hasForecast = (state) =>
  Boolean(state.forecastSeq) && state.forecastSeq === state.cluster.seq && mayDrawForecast(state);
