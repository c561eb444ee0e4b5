// The head of a live view.
import { h } from './dom.js';

const VERDICT_MARKS = { holds: '\u2713', breaks: '\u2717', unknown: '?' };

/**
 * @param {HTMLElement} head
 * @param {{verdict: 'holds' | 'breaks' | 'unknown', ended: boolean, sentence: string, facts: string}} state
 */
export function drawVerdict(head, { verdict, ended, sentence, facts }) {
  head.className = `verdict ${verdict}`;
  head.replaceChildren(
    h('h1', null, h('span', { class: 'mark', 'aria-hidden': 'true' }, VERDICT_MARKS[verdict]), ` ${verdict}${ended ? '' : ' so far'}`),
    h('p', { class: 'sentence' }, sentence),
    h('p', { class: 'facts' }, `${facts}${ended ? ' \u00b7 ended' : ''}`));
}
