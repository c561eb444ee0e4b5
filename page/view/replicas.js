// The live view of a sync engine: its replicas side by side, a row for each event (harness/sync/page.h).
import { h } from './dom.js';

/** @param {{text: string, marks: string}[]} chips */
const entryElements = (chips) => chips.flatMap(({ text, marks }) => [h('span', { class: `entry ${marks}` }, text), ' ']);

export class ReplicaBoard {
  /**
   * @param {{title: string, names: string[], legend: {text: string, marks: string}[]}} opening
   * @param {HTMLElement} root
   */
  constructor({ title, names, legend }, root) {
    this.title = title;
    /** @type {'holds' | 'breaks' | 'unknown'} */
    this.verdict = 'holds';
    this.sentence = '';
    this.ended = false;
    this.rows = h('tbody');
    this.scroller = h('div', { class: 'wide growing', tabindex: 0 }, h('table', { class: 'replicas' },
      h('caption', null, ...entryElements(legend)),
      h('thead', null, h('tr', null, h('th', { scope: 'col' }, 'event'),
        ...names.map((name) => h('th', { scope: 'col' }, `${name} shows`)), h('td'))),
      this.rows));
    root.replaceChildren(this.scroller);
  }

  /** Takes a record of the type "row" or "verdict". @param {any} record @param {boolean} follow */
  take(record, follow) {
    this.sentence = record.sentence ?? this.sentence;
    if (record.type === 'verdict') {
      this.verdict = record.verdict;
      this.ended = true;
      const broken = this.rows.querySelector('.broken');
      if (follow && broken) this.scroller.scrollTop = broken.offsetTop - this.scroller.clientHeight / 2;
      return;
    }
    if (record.marks === 'broken') this.verdict = 'breaks';
    this.rows.append(h('tr', { class: record.marks },
      h('th', { scope: 'row' }, `${this.rows.children.length + 1}. ${record.text}`),
      ...record.cells.map(({ read, chips }) => h('td', { class: read ? 'read' : 'idle' }, ...entryElements(chips))),
      h('td', null, record.note)));
    if (follow) this.scroller.scrollTop = this.scroller.scrollHeight;
  }
}
