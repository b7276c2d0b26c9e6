// @ts-check

/** Whether the page stands just after the latest edit, whose forecast can be drawn. @param {any} state */
export const hasForecast = ({ forecastSeq, cluster, past, hidesAnswers }) => Boolean(forecastSeq) && forecastSeq === cluster.seq && !past && !hidesAnswers;
