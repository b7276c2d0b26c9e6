// One table a spread constraint: its domains, the pods in each, and what one more would make of it.
import { h, icon } from '../dom.js';
import { count, plural, rounded } from '../format.js';
import { tableOf } from './domain-table.js';

const DIGITS = 2;
const LISTED_EMPTY = 3; // more domains without pods are only counted

export const spreadTables = (rules) => rules.map(table);

function table(rule, at) {
  const heads = ['!pods', '!nodes', ...(rule.hard ? ['!skew with the pod', 'result'] : ['!adds to the raw score'])];
  const empty = rule.domains.filter(({ pods, fits }) => !pods && fits !== false);
  const omitted = empty.length > LISTED_EMPTY ? empty : [];
  const rows = rule.domains.filter((domain) => !omitted.includes(domain)).map((domain) => [
    domain.value || '(empty)',
    count(domain.pods),
    domain.counted === domain.nodes ? count(domain.nodes) : `${count(domain.counted)} of ${count(domain.nodes)}`,
    ...(rule.hard ? [`${domain.skew} of ${rule.max_skew}`, verdict(domain)] : [points(domain, rule)]),
  ]);
  return tableOf({
    kind: rule.hard ? 'must' : 'prefers',
    title: [`${rule.selects} spread over `, h('span', { class: 'mono' }, rule.key)],
    notes: [...notes(rule), omitted.length && `Not listed: ${omitted.length === rule.domains.length && omitted.length < rule.domain_count ? 'at least ' : ''}${plural(omitted.length, 'domain')} without matching pods.`],
    label: `Constraint ${at + 1}: domains of ${rule.key}`,
    heads: [rule.key, ...heads],
    rows,
    more: rows.length && rule.domain_count - rule.domains.length,
  });
}

const verdict = ({ fits }) =>
  fits ? h('span', { class: 'ok' }, icon('tick'), ' within maxSkew') : h('span', { class: 'no' }, icon('cross'), ' exceeds maxSkew');

function points({ points: value, feasible }, rule) {
  if (value !== null) return rounded(value, DIGITS);
  return rule.weight !== null && !feasible ? 'no feasible nodes' : 'not scored';
}

function notes(rule) {
  const counting = [
    rule.honors_affinity ? 'that its node affinity allows' : '',
    rule.honors_taints ? 'whose taints it tolerates' : '',
  ].filter(Boolean);
  const hostname = !rule.hard && rule.key === 'kubernetes.io/hostname';
  return [
    rule.own ? '' : 'Profile default: the pod defines no constraints.',
    rule.hard
      ? `At most ${rule.max_skew} above the minimum, which is ${rule.least}: ${minimum(rule)}.`
      : `Fewer pods are better${rule.weight === null ? '' : `: pods × ${rounded(rule.weight, 3)}${rule.max_skew > 1 ? ` + ${rule.max_skew - 1}` : ''}`}.`,
    rule.hard ? (rule.itself ? 'The pod itself counts.' : 'The pod does not match its own selector.') : '',
    hostname || !counting.length ? 'All nodes are included.' : `Includes nodes ${counting.join(' and ')}.`,
    rule.domains.some(({ points: value }) => value !== null && rounded(value, DIGITS).startsWith('≈')) ? 'Values marked ≈ are rounded for display. The score rounds only the sum.' : '',
    rule.unlabelled ? `${plural(rule.unlabelled, 'node')} ${rule.unlabelled === 1 ? 'lacks' : 'lack'} the label.` : '',
    rule.refused_count ? `${plural(rule.refused_count, 'domain')} of ${count(rule.domain_count)} would exceed maxSkew.` : '',
  ];
}

const minimum = (rule) =>
  rule.size < rule.min_domains
    ? `it has ${plural(rule.size, 'domain')} and minDomains is ${rule.min_domains}`
    : `the lowest count among ${plural(rule.size, 'domain')}`;
