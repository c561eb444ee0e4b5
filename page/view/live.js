// The live view: the report's renderer, fed record by record, with an inspector for each client.
import { NONE } from '../model/run.js';
import { CONCURRENT, FUTURE, PAST, relation } from '../model/clocks.js';
import { LiveBlock, recordWords } from '../model/live_block.js';
import { heldWords, presentClock } from '../model/queues.js';
import { clientName, eventSymbol, plural, visible } from '../model/words.js';
import { App } from './app.js';
import { h } from './dom.js';
import { ReplicaBoard } from './replicas.js';
import { drawVerdict } from './verdict.js';

const SPEEDS = ['0.25', '0.5', '1', '2', '4', '10', '50'];
const LOG_MAX = 100;

export class Live {
  constructor(data, root, runRoot) {
    this.data = data;
    this.runRoot = runRoot;
    this.live = new LiveBlock();
    this.playing = true;
    this.soFar = null;
    this.log = h('ol', { class: 'log', role: 'log', 'aria-label': 'Queues and faults' });
    this.head = h('header', { class: 'verdict' });
    this.notice = h('p', { class: 'words', role: 'status' });
    this.connection = h('p', { class: 'words', role: 'status' });
    this.cards = h('div', { class: 'cards' });
    this.controls = this.makeControls();
    root.append(this.head, this.controls, this.connection, this.notice, this.cards,
      h('details', { open: true }, h('summary', null, 'Queues and faults'), this.log));
    this.app = new App({ version: 1, grounding: 'happened-before', runs: [this.live.snapshot()] }, runRoot, true);
    this.yieldToUser();
    this.connect();
    this.draw();
  }

  /** Nothing is drawn under a pressed button, whose click would be lost. Who moves among the rows follows no more. */
  yieldToUser() {
    // A menu opens at the press, and the page does not hear of its release.
    window.addEventListener('pointerdown', ({ button, target }) => { this.isPressed = button === 0 && !(target instanceof HTMLSelectElement); });
    for (const type of ['pointerup', 'pointercancel', 'blur']) {
      window.addEventListener(type, () => {
        this.isPressed = false;
        this.drawSoon();
      });
    }
    const { stage, lens, timeline } = this.app;
    for (const part of [stage, lens]) {
      for (const type of ['pointerdown', 'keydown']) part.addEventListener(type, () => this.setFollow(false));
    }
    timeline.scroller.addEventListener('wheel', ({ deltaY }) => {
      if (deltaY < 0 && timeline.scroller.scrollTop > 0) this.setFollow(false);
    }, { passive: true });
  }

  setFollow(follow) {
    this.follow = follow;
    this.followButton.setAttribute('aria-pressed', String(follow));
  }

  makeControls() {
    const button = (text, onclick) => h('button', { type: 'button', onclick }, text);
    this.pauseButton = button('pause', () => this.pause(this.playing));
    this.saveButton = button('save as artifact', () => this.send({ do: 'save' }));
    this.followButton = button('follow', () => this.setFollow(!this.follow));
    this.setFollow(true);
    const speed = h('select', { 'aria-label': 'Speed', onchange: () => this.send({ do: 'speed', value: Number(speed.value) }) },
      ...SPEEDS.map((value) => h('option', { value, selected: value === '1' }, `${value}\u00d7`)));
    this.speedBox = speed;
    this.seedBox = h('input', { type: 'text', inputmode: 'numeric', value: this.data.seed, 'aria-label': 'Seed' });
    this.scenarioBox = h('select', { 'aria-label': 'Scenario', onchange: () => this.offerSeed() },
      ...this.data.scenarios.map((name, k) => h('option', { value: name, selected: k === 0 }, visible(name))),
      h('option', { value: '' }, 'a run from the seed'));
    this.faultBoxes = this.data.faults.map((name) => h('input', { type: 'checkbox', value: name, id: `fault-${name}` }));
    const faults = this.faultBoxes.length === 0 ? null : h('details', null, h('summary', null, 'faults'),
      h('span', { class: 'toolbar' }, ...this.faultBoxes.map((box) => h('label', null, box, box.value))));
    this.offerSeed();
    return h('div', { class: 'toolbar', role: 'toolbar', 'aria-label': 'The run' },
      this.pauseButton, button('step', () => { this.pause(true); this.send({ do: 'step' }); }),
      h('label', null, 'speed', speed), this.followButton,
      this.data.scenarios.length > 0 ? h('label', null, 'scenario', this.scenarioBox) : null,
      h('label', null, 'seed', this.seedBox), faults, button('run', () => this.open()), this.saveButton);
  }

  /** A scenario has neither a seed nor faults to choose. */
  offerSeed() {
    for (const box of [this.seedBox, ...this.faultBoxes]) {
      box.disabled = this.scenarioBox.value !== '';
      box.title = box.disabled ? 'only for a run from the seed' : '';
    }
  }

  connect() {
    this.socket = new WebSocket(`ws://${location.host}/live`);
    this.socket.addEventListener('open', () => {
      this.send({ do: 'speed', value: Number(this.speedBox.value) });
      if (!this.playing) this.send({ do: 'pause' });
      this.ask();
    });
    this.socket.addEventListener('message', (event) => this.take(JSON.parse(event.data)));
    this.socket.addEventListener('close', () => {
      this.connection.replaceChildren('The connection ended. ',
        h('button', { type: 'button', onclick: () => { this.connection.replaceChildren(); this.connect(); } }, 'connect again'));
    });
  }

  send(command) {
    if (this.socket.readyState === WebSocket.OPEN) this.socket.send(JSON.stringify(command));
  }

  pause(paused) {
    this.playing = !paused;
    this.pauseButton.textContent = paused ? 'play' : 'pause';
    this.send({ do: paused ? 'pause' : 'play' });
  }

  open() {
    this.notice.replaceChildren();
    this.setFollow(true);
    if (!this.playing) this.pause(false);
    this.ask();
  }

  /** Asks for the run that the controls show. */
  ask() {
    this.asked = this.scenarioBox.value;
    const faults = this.faultBoxes.filter((box) => box.checked).map((box) => box.value);
    this.send(this.asked === '' ? { do: 'open', seed: this.seedBox.value.trim(), faults } : { do: 'open', scenario: this.asked });
  }

  take(record) {
    if (record.type === 'refused') {
      this.notice.textContent = `Refused: ${visible(record.why)}`;
      return;
    }
    if (record.type === 'saved') {
      this.notice.textContent = `Saved. Again: ${visible(record.again)}`;
      return;
    }
    if (record.type === 'replicas' || this.board) {
      this.takeOfReplicas(record);
      return;
    }
    if (record.type === 'run') {
      this.log.replaceChildren();
      this.notice.replaceChildren();
      this.cards.style.minHeight = '';
      this.soFar = null;
      this.scenario = this.asked;
      this.endShown = false;
    }
    this.live.take(record);
    if (record.type === 'run') this.app.begin(this.live.snapshot(), record.grounding);
    if (record.so_far) this.soFar = record.so_far;
    const words = recordWords(record);
    if (words) {
      this.log.append(h('li', { class: record.type }, visible(words)));
      while (this.log.children.length > LOG_MAX) this.log.firstChild.remove();
      if (this.follow) this.log.scrollTop = this.log.scrollHeight;
    }
    this.hasNews = true;
    this.drawSoon();
  }

  drawSoon() {
    requestAnimationFrame(() => {
      if (!this.hasNews || this.isPressed) return;
      this.hasNews = false;
      this.app.grow(this.live.snapshot(), this.follow);
      // The end of a broken run is where it broke.
      const isEnd = this.live.ended && this.follow && !this.endShown;
      if (isEnd) {
        this.endShown = true;
        this.app.toConflict();
      }
      this.draw();
      if (isEnd && this.app.conflict) this.app.showInPage();
    });
  }

  /** A sync engine has a board in place of timeline, clocks and queues. */
  takeOfReplicas(record) {
    if (record.type === 'replicas') {
      this.board = new ReplicaBoard(record, this.runRoot);
      this.log.parentElement.hidden = true;
    } else {
      this.board.take(record, this.follow);
    }
    const { verdict, ended, sentence, title } = this.board;
    drawVerdict(this.head, { verdict, ended, sentence, facts: title });
    this.saveButton.disabled = !this.board.ended;
    this.saveButton.title = '';
  }

  draw() {
    const { block, ended, told } = this.live;
    const verdict = ended ? block.verdict : this.soFar?.verdict ?? 'holds';
    const sentence = ended ? block.violations[0]?.sentence ?? block.why
      : this.soFar?.sentence ? `${this.soFar.guarantee}: ${this.soFar.sentence}${this.soFar.pending ? ' (pending)' : ''}` : '';
    drawVerdict(this.head, { verdict, ended, sentence: visible(sentence), facts: `${visible(this.live.title)} \u00b7 ${plural(told, 'record')}` });
    this.saveButton.disabled = !ended || this.scenario !== '';
    this.saveButton.title = this.scenario !== '' ? 'a scenario is its own record' : '';
    const elsewhere = [...this.live.queues.keys()].filter((at) => !block.clients.includes(at)).sort();
    this.cards.replaceChildren(...block.clients.map((_, c) => this.card(c)), ...elsewhere.map((at) => this.nodeCard(at)));
    // The rows below would jump whenever a queue gets shorter.
    this.cards.style.minHeight = `${this.cards.offsetHeight}px`;
  }

  /** A part of the backend that holds messages back and is no client: a datacentre, a sequencer. */
  nodeCard(at) {
    const queue = this.live.queues.get(at) ?? [];
    return h('section', { class: `card${queue.length > 0 ? ' holding' : ''}`, 'aria-label': visible(at) },
      h('h3', null, visible(at)), ...this.queueParts(at, queue));
  }

  /** What waits in a queue, in words. */
  queueParts(at, queue) {
    if (queue.length === 0) return [];
    const oldest = this.live.told - queue[0].since;
    return [h('p', { class: 'queue' }, `Holds ${plural(queue.length, 'message')}, the oldest for ${plural(oldest, 'record')}:`),
      h('ul', null, ...queue.map((held) => h('li', null, visible(heldWords(this.app.model, at, held)))))];
  }

  /** One client: its clock, its relation to every other, and what it holds back. */
  card(c) {
    const { run, line } = this.app.model;
    if (c >= run.clients.length) return h('div');
    const latest = line.byClient[c].at(-1) ?? NONE;
    const parts = [h('h3', null, clientName(run, c),
      h('span', { class: 'soft' }, latest === NONE ? ' nothing yet' : ` at ${eventSymbol(run, line, latest)}`))];
    const clock = presentClock(this.app.model, c);
    parts.push(h('div', { class: 'clock' }, ...clock.map((step, k) =>
      h('span', { class: k === c ? 'own' : null }, `${clientName(run, k)} ${step}`))));
    if (latest !== NONE) {
      const words = run.clients.map((_, other) => this.relationWords(c, latest, other)).filter(Boolean);
      parts.push(h('p', { class: 'soft' }, `${words.join('; ')}.`));
    }
    const view = run.views.filter(({ client }) => client === c).at(-1);
    if (view) parts.push(h('p', null, `In ${view.name}.`));
    const queue = this.live.queues.get(run.clients[c]) ?? [];
    parts.push(...this.queueParts(run.clients[c], queue));
    return h('section', { class: `card${queue.length > 0 ? ' holding' : ''}`, 'aria-label': clientName(run, c) }, ...parts);
  }

  relationWords(c, latest, other) {
    const { run, line, clocks } = this.app.model;
    if (other === c) return null;
    const theirs = line.byClient[other].at(-1) ?? NONE;
    const name = clientName(run, other);
    if (theirs === NONE) return `${name} did nothing yet`;
    return {
      [PAST]: `knows all that ${name} did`, [FUTURE]: `${name} knows all that it did`,
      [CONCURRENT]: `concurrent with ${name}`,
    }[relation(line, clocks, latest, theirs)];
  }
}
