// What is said of the picked pod. Pure.
import { count, plural } from './format.js';

// What is said of the pod, after its name; names stand in backticks, what decides in **.
export function answerWords(answers) {
  const fit = describeFit(answers);
  return answers.diagnosis ? `${fit}. ${answers.diagnosis.replace(/\.$/, '')}` : fit;
}

function describeFit({ feasible, node_count: nodes, error, because }) {
  if (error) return `could not be evaluated: ${error}`;
  if (feasible) return `would fit on ${count(feasible)} of ${plural(nodes, 'node')} now`;
  return `would fit on none of ${plural(nodes, 'node')} now${because ? `. ${because.replace(/\.$/, '')}` : ''}`;
}
