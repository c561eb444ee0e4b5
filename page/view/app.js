// The page's state, and what every action does to it.
import { NONE, isDrain, numberOf } from '../model/run.js';
import { PAST, coneOf } from '../model/clocks.js';
import { modelOf } from '../model/model.js';
import { announcement, defaultSettings, lanesOf, rowsOf } from '../model/layout.js';
import { fromFragment, toFragment } from '../model/fragment.js';
import { shorthandOf } from '../model/shorthand.js';
import { clientName, eventSymbol, plural, symbolText } from '../model/words.js';
import { compareView } from './compare_view.js';
import { h } from './dom.js';
import { helpDialog } from './help.js';
import { pressed } from './keys.js';
import { ROW, lanesThatFit } from './places.js';
import { drawLens, stripClient, strips } from './lens.js';
import { inspect } from './inspector.js';
import { Overview } from './overview.js';
import { savingLacks } from './saving.js';
import { Timeline } from './timeline.js';
import { toolbar } from './toolbar.js';

const FILTERS = ['client', 'topic', 'kind', 'outcome', 'principle', 'where', 'text'];


export class App {
  /** `isLive`: the run grows, and links to places in it make no sense. */
  constructor(block, root, isLive = false) {
    this.block = block;
    this.isLive = isLive;
    this.root = root;
    this.models = [];
    /** @type {string | undefined} */
    this.opening = undefined;
    this.options = { clauses: 'new' };
    this.compare = false;
    this.hover = null;
    this.filterBox = h('input', { type: 'search', 'aria-label': 'Filter by text', placeholder: 'symbol, message, words\u2026' });
    this.filterBox.addEventListener('input', () => {
      this.typing = true;
      this.change({ text: this.filterBox.value });
      this.typing = false;
    });
    this.filterBox.addEventListener('keydown', (event) => {
      if (event.key !== 'Escape' && event.key !== 'Enter') return;
      if (event.key === 'Escape') this.filterBox.value = '';
      this.change({ text: this.filterBox.value });
      this.timeline.grid.focus();
      event.stopPropagation();
    });
    this.status = h('div', { class: 'sr', role: 'status', 'aria-live': 'polite', id: 'said' });
    this.words = h('p', { class: 'words', id: 'words' });
    this.legend = h('p', { class: 'legend' });
    this.headline = h('p', { class: 'sentence', id: 'headline' });
    this.tools = h('div');
    this.help = helpDialog();
    this.inspector = h('aside', { class: 'inspector', 'aria-label': 'Event' });
    this.lens = h('div', { class: 'lens' });
    this.compareBox = h('div');
    this.timeline = new Timeline(this, {
      select: (row) => this.select(row),
      light: (clause, row) => this.light(clause, row),
      toggleFold: (row) => this.unfold(row),
      hideLane: (key) => this.hideLane(key),
    });
    this.overview = new Overview(this, (row) => { this.focus(row, true); });
    this.timeline.scroller.addEventListener('scroll', () => this.soon(), { passive: true });
    this.stage = h('div', { class: 'stage' }, this.overview.canvas, this.timeline.scroller, this.inspector);
    root.append(h('h2', null, 'The run'), this.tools, this.headline, this.words, this.legend, this.stage, this.compareBox, this.lens, this.status, this.help);
    this.timeline.grid.addEventListener('keydown', (event) => pressed(this, event));
    window.addEventListener('hashchange', () => this.followLink());
    window.addEventListener('resize', () => this.redraw());
    this.fromLink();
  }

  // -- state ---------------------------------------------------------------------------------------

  model_(index) {
    this.models[index] ??= modelOf(this.block.runs[index], this.block.grounding);
    return this.models[index];
  }

  /** A link to a part of the page, such as "Skip to the run", leaves selection and filters as they are. */
  followLink() {
    if (location.hash === this.written) return;
    const part = document.getElementById(location.hash.slice(1));
    if (!part) {
      this.fromLink();
      return;
    }
    if (part === this.root) this.timeline.grid.focus({ preventScroll: true });
    this.link();
  }

  fromLink() {
    const link = fromFragment(location.hash);
    this.runIndex = Math.min(link.run, this.block.runs.length - 1);
    this.model = this.model_(this.runIndex);
    this.settings = link.settings;
    this.filterBox.value = link.settings.text;
    this.conflictIndex = Math.min(link.conflict, Math.max(0, this.model.conflicts.length - 1));
    this.conflict = this.model.conflicts[this.conflictIndex] ?? null;
    this.compare = link.compare && this.block.runs.length > 1;
    this.selection = null;
    const { run } = this.model;
    if (link.selected !== null && link.selected < run.count) this.selectOperation(link.selected);
    let operation = link.operation !== null && link.operation < run.count ? link.operation : NONE;
    if (operation === NONE && link.number !== null) {
      operation = this.model.order.find((i) => numberOf(run, i) === link.number) ?? NONE;
    }
    if (operation === NONE) operation = this.conflict ? this.conflict.opensAt : this.model.order[0] ?? NONE;
    this.active = 0;
    this.refresh(operation, true);
  }

  selectOperation(operation) {
    const event = this.model.line.eventOf[operation];
    this.selection = {
      operation, event,
      cone: event === NONE ? null : coneOf(this.model.line, this.model.clocks, event),
    };
  }

  /** Computes lanes and rows anew and shows them, with the focus on `operation` if it is there. With `stays` it does not scroll. */
  refresh(operation = this.activeOperation(), center = false, stays = false) {
    const { model, settings } = this;
    this.fit = lanesThatFit(this.timeline.room());
    this.lanes = lanesOf(model, this.conflict, settings, this.fit, this.isLive);
    this.shown = rowsOf(model, this.conflict, this.selection, settings);
    this.stage.hidden = this.compare;
    this.stage.style.display = this.compare ? 'none' : '';
    this.words.hidden = this.compare;
    this.legend.hidden = this.compare;
    // What stands above is of the first run.
    this.headline.hidden = this.compare || this.runIndex === 0;
    this.lens.hidden = this.compare;
    this.drawTools();
    this.compareBox.replaceChildren();
    if (this.compare) {
      const names = [this.block.runs[0].name, this.block.runs[1].name];
      const view = compareView(this.model_(0), this.model_(1), names);
      this.compareBox.append(view.element);
      view.draw();
      this.link();
      return;
    }
    this.words.textContent = this.shown.words;
    this.headline.textContent = `${this.block.runs[this.runIndex].name}: ${this.conflict?.violation.sentence ?? model.run.verdict}.`;
    this.legend.replaceChildren(...this.signs().map((sign) => h('span', null, sign)));
    this.scene = this.makeScene();
    this.timeline.layout();
    this.scene.holdStrips = strips(this);
    const row = operation === NONE ? 0 : this.timeline.places.rowOf[operation];
    this.active = Math.max(0, Math.min(row < 0 ? this.nearest(operation) : row, this.shown.rows.length - 1));
    const content = this.shown.rows.length * ROW + 90;
    this.stage.classList.toggle('short', content < 440);
    if (this.shown.rows.length > 0 && !stays) this.timeline.reveal(this.active, center);
    this.timeline.draw(true);
    this.show();
    drawLens(this);
  }

  /** What the timeline is drawn and written in; the conflict above has its own legend. */
  signs() {
    const { run, waits, holds } = this.model;
    const has = (test) => run.start.some((_, i) => test(i));
    const [name] = run.clients.length > 0 ? [clientName(run, 0)] : [];
    return [
      'circle: a publish', 'ring: an observation', 'square: in the log, # its offset',
      name && `${symbolText(name, 0)}: before the first event of ${name}`,
      run.clients.some((client) => /~\d+$/.test(client)) && '~2: a client that came back without its state',
      has((i) => isDrain(run, i)) && 'the final read: the log, read after the run',
      waits.length + holds.length > 0 &&
        'H: from here on a causal receiver would hold the message back, until what it depends on has come',
    ].filter(Boolean);
  }

  hasPast() {
    return this.selection !== null && this.selection.event !== NONE;
  }

  /** The controls anew, when they changed: one that is open would close. The one with the focus keeps it. */
  drawTools() {
    this.pastOffered = this.hasPast();
    const { run, conflicts } = this.model;
    const state = JSON.stringify([this.runIndex, this.compare, this.conflictIndex, this.settings, this.options, this.pastOffered, savingLacks(this),
      run.clients, run.topics, conflicts.map(({ violation }) => violation.guarantees), this.lanes.lanes.map(({ key }) => key)]);
    if (state === this.toolsState) return;
    this.toolsState = state;
    const controls = () => [...this.tools.querySelectorAll('button, select, input')];
    const at = controls().indexOf(document.activeElement);
    this.tools.replaceChildren(toolbar(this));
    if (at < 0) return;
    const control = document.activeElement === this.filterBox || this.typing ? this.filterBox : controls()[at];
    control?.focus();
  }

  nearest(operation) {
    return this.timeline.places.rowAt(numberOf(this.model.run, operation));
  }

  makeScene() {
    const { conflict, selection, model } = this;
    const dims = (row) => {
      if (row.folded) return false;
      const i = row.operation;
      if (selection && selection.cone) {
        if (i === selection.operation || conflict?.operations.has(i)) return false;
        return row.event === NONE || selection.cone.of[row.event] === 3;
      }
      return conflict !== null && !conflict.operations.has(i);
    };
    return { conflict, selection, lit: null, dims, holdStrips: [], model };
  }

  activeOperation() {
    return this.shown?.rows[this.active]?.operation ?? NONE;
  }

  change(settings) {
    this.settings = { ...this.settings, ...settings };
    this.refresh();
  }

  option(options) {
    this.options = { ...this.options, ...options };
    this.refresh();
  }

  /** A run that has grown. `follow`: the focus goes to its newest row. */
  grow(block, follow) {
    this.block.runs[0] = block;
    this.models = [];
    this.model = this.model_(0);
    this.conflict = this.model.conflicts[this.conflictIndex] ?? null;
    const { run, order } = this.model;
    const selected = this.selection?.operation ?? NONE;
    this.selection = null;
    if (selected !== NONE && selected < run.count) this.selectOperation(selected);
    const newest = order.length === 0 ? NONE : order.reduce((a, b) => (isDrain(run, b) || numberOf(run, b) >= numberOf(run, a) ? b : a));
    this.refresh(follow ? newest : this.activeOperation(), false, !follow);
  }

  /** Another run takes the place of one that grew. */
  begin(block, grounding) {
    this.block = { ...this.block, grounding, runs: [block] };
    this.models = [];
    this.hover = null;
    this.fromLink();
  }

  /** Scrolls the page to the row with the focus. */
  showInPage() {
    this.timeline.body.querySelector('.row.active')?.scrollIntoView({ block: 'center' });
  }

  toConflict() {
    if (this.conflict) this.refresh(this.conflict.opensAt, true);
  }

  isFiltered() {
    return FILTERS.some((name) => this.settings[name] !== '');
  }

  clearFilter() {
    this.filterBox.value = '';
    const empty = defaultSettings();
    this.change(Object.fromEntries(FILTERS.map((name) => [name, empty[name]])));
  }

  openRun(index) {
    const settings = this.settings;
    this.compare = false;
    this.runIndex = index;
    this.model = this.model_(index);
    this.settings = { ...defaultSettings(), text: settings.text };
    this.openConflict(0);
  }

  openConflict(index) {
    this.conflictIndex = index;
    this.conflict = this.model.conflicts[index] ?? null;
    this.selection = null;
    this.refresh(this.conflict ? this.conflict.opensAt : this.model.order[0] ?? NONE, true);
  }

  openCompare() {
    this.compare = true;
    this.refresh();
  }

  /** Hides a lane; one that several share is taken apart instead. */
  hideLane(key) {
    if (key === 'more' || key === 'other') {
      this.change({ allLanes: true });
      return;
    }
    if (this.lanes.lanes.length > 1) this.change({ hiddenLanes: [...this.settings.hiddenLanes, key] });
  }

  unfold(row) {
    const { operation } = this.shown.rows[row];
    this.settings = { ...this.settings, unfolded: [...this.settings.unfolded, operation] };
    this.refresh(operation);
  }

  // -- showing -------------------------------------------------------------------------------------

  focus(row, center = false) {
    if (row < 0 || row >= this.shown.rows.length) return;
    const before = stripClient(this);
    this.active = row;
    this.hover = null;
    if (stripClient(this) !== before) {
      this.scene.holdStrips = strips(this);
      this.timeline.window = [-1, -1];
    }
    this.timeline.reveal(row, center);
    this.show();
  }

  focusOperation(operation) {
    const row = operation === NONE ? NONE : this.timeline.places.rowOf[operation];
    if (row === NONE) {
      this.say(operation === NONE ? 'There is none.' : 'That event is hidden by the filter.');
      return;
    }
    this.focus(row);
  }

  /** The same from elsewhere on the page, which then scrolls to the row. A filter that hides it goes. */
  goToOperation(operation) {
    if (this.timeline.places.rowOf[operation] === NONE) this.clearFilter();
    this.focusOperation(operation);
    this.timeline.grid.focus({ preventScroll: true });
    this.showInPage();
  }

  select(row) {
    this.active = row;
    this.hover = null;
    this.selectOperation(this.shown.rows[row].operation);
    this.selectionChanged();
    const { cone, event } = this.selection;
    if (cone) {
      const { past, future, concurrent } = cone.counts;
      this.status.textContent = `Selected ${eventSymbol(this.model.run, this.model.line, event)}: ${plural(past, 'event')} in its past, ` +
        `${future} in its future, ${concurrent} concurrent.`;
    }
  }

  /** Only the rows in view change, unless what is shown depends on the selection. */
  selectionChanged() {
    if (this.settings.folded || this.settings.where === 'past') {
      this.refresh();
      return;
    }
    this.scene = this.makeScene();
    this.scene.holdStrips = strips(this);
    // Of the controls only "past of the selection" depends on it.
    if (this.hasPast() !== this.pastOffered) this.drawTools();
    this.timeline.draw(true);
    this.show();
  }

  clear() {
    this.selection = null;
    if (this.settings.where === 'past') this.change({ where: '' });
    else this.selectionChanged();
    this.status.textContent = 'Cleared.';
  }

  show() {
    const row = this.hover ?? this.shown.rows[this.active];
    this.inspector.replaceChildren(...inspect(this, row));
    if (!this.hover) {
      this.words.textContent = this.shown.words; // no longer what was said
      const active = this.shown.rows[this.active];
      if (active && !this.isLive) this.status.textContent = announcement(this.model, this.conflict, active, this.active, this.shown.rows.length);
    }
    this.link();
    this.soon();
  }

  light(clause, row) {
    if (this.scene.lit !== clause) {
      this.scene.lit = clause;
      this.timeline.drawLanes();
    }
    if (row !== this.hover && (row === null || row.event !== undefined)) {
      this.hover = row;
      this.show();
    }
  }

  soon() {
    if (this.waiting) return;
    this.waiting = true;
    requestAnimationFrame(() => {
      this.waiting = false;
      if (!this.compare) this.overview.draw();
    });
  }

  redraw() {
    if (!this.compare) {
      if (lanesThatFit(this.timeline.room()) !== this.fit) this.refresh();
      else this.timeline.draw(true);
    }
    this.soon();
  }

  /** For everybody: to be heard, and to be seen until the focus moves on. */
  say(text) {
    this.status.textContent = text;
    this.words.replaceChildren(`${this.shown.words} `, h('strong', null, text));
  }

  link() {
    if (this.isLive) return;
    const operation = this.activeOperation();
    const text = toFragment({
      run: this.runIndex, compare: this.compare, conflict: this.conflictIndex, operation,
      number: operation === NONE ? NONE : numberOf(this.model.run, operation),
      selected: this.selection ? this.selection.operation : NONE, settings: this.settings,
    });
    this.written = text;
    // The place where the report opens needs no link, until somebody has been elsewhere.
    this.opening ??= text;
    if (location.hash === '' && text === this.opening) return;
    if (text !== location.hash) history.replaceState(null, '', text === '' ? location.pathname + location.search : text);
  }

  // -- copying -------------------------------------------------------------------------------------

  /** The selection's past, or the conflict's, as shorthand. */
  testText() {
    const { model } = this;
    const { run, line, clocks } = model;
    const chosen = new Set(this.selection ? [] : this.conflict?.operations ?? []);
    const ends = this.selection && this.selection.event !== NONE ? [this.selection.event]
      : [...chosen].map((i) => line.eventOf[i]).filter((e) => e !== NONE);
    if (this.selection) chosen.add(this.selection.operation);
    for (const end of ends) {
      const cone = coneOf(line, clocks, end);
      for (let e = 0; e < line.count; ++e) if (cone.of[e] === PAST || e === end) chosen.add(line.operation[e]);
    }
    if (chosen.size === 0) for (let i = 0; i < run.count; ++i) chosen.add(i);
    return shorthandOf(run, [...chosen]);
  }

  async copyTest() {
    const text = this.testText();
    this.copied = text;
    try {
      await navigator.clipboard.writeText(text);
      this.say(`Copied: ${text.slice(0, 200)}`);
    } catch {
      // A page from disk may not be allowed to: show it, selected, to be copied by hand.
      const box = h('textarea', { rows: 4, cols: 70, 'aria-label': 'The test in shorthand', readonly: true });
      box.value = text;
      const dialog = h('dialog', { class: 'help', 'aria-label': 'The test in shorthand' },
        h('p', null, 'Copy this into history_of("\u2026"):'), box, h('form', { method: 'dialog' }, h('button', null, 'Close')));
      dialog.addEventListener('close', () => { dialog.remove(); this.timeline.grid.focus(); });
      this.root.append(dialog);
      dialog.showModal();
      box.select();
    }
  }
}
