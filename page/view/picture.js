// The lanes in view as an SVG file, in the colours of the page and on its background.
import { s } from './dom.js';
import { NUMBER, ROW } from './places.js';

// What a style sheet says of a drawing, as attributes of SVG.
const DRAWN = ['fill', 'stroke', 'stroke-width', 'stroke-dasharray', 'stroke-opacity', 'opacity', 'paint-order',
  'font-family', 'font-size', 'font-weight'];

/** @param {Element} element @param {Element} original @returns {Element} */
function styledAs(element, original) {
  const style = getComputedStyle(original);
  for (const name of DRAWN) {
    const value = style.getPropertyValue(name);
    if (value !== '') element.setAttribute(name, value);
  }
  return element;
}

/** The words of an element, without those for screen readers. @param {Element} element @returns {string} */
function seenWords(element) {
  const copy = /** @type {Element} */ (element.cloneNode(true));
  for (const heard of copy.querySelectorAll('.sr')) heard.remove();
  return [...copy.childNodes].map((node) => node.textContent.trim()).filter(Boolean).join(' \u00a0');
}

/** @param {Element} original @param {number} x @param {number} y @param {string} anchor @returns {Element} */
function textAs(original, x, y, anchor) {
  const text = styledAs(s('text', { x, y, 'text-anchor': anchor }, seenWords(original)), original);
  text.setAttribute('fill', getComputedStyle(original).color);
  return text;
}

/** With heads, numbers and annotations. @param {any} timeline that has a row @returns {string} */
export function lanesPicture({ body, headRow, places }) {
  const lanes = body.querySelector('svg.lanes');
  const { top, height } = lanes.getBoundingClientRect();
  const copy = lanes.cloneNode(true);
  const originals = lanes.querySelectorAll('*');
  copy.querySelectorAll('*').forEach((/** @type {Element} */ element, /** @type {number} */ k) => styledAs(element, originals[k]));
  copy.removeAttribute('style');
  copy.removeAttribute('class');
  copy.setAttribute('y', ROW);
  const texts = [...headRow.querySelectorAll('button')].map((head) => textAs(head, NUMBER + parseFloat(head.style.left), 22, 'middle'));
  for (const row of body.querySelectorAll('.row')) {
    const y = row.getBoundingClientRect().top - top + ROW + ROW / 2 + 4;
    texts.push(textAs(row.querySelector('.num'), NUMBER - 10, y, 'end'), textAs(row.querySelector('.note'), places.width, y, 'start'));
  }
  const ground = s('rect', { width: '100%', height: '100%', fill: getComputedStyle(document.body).backgroundColor });
  const picture = s('svg', { xmlns: 'http://www.w3.org/2000/svg' }, ground, copy, ...texts);
  // Only what is in a document can be measured.
  document.body.append(picture);
  const boxes = texts.map((text) => /** @type {SVGTextElement} */ (text).getBBox());
  picture.remove();
  const left = Math.floor(Math.min(0, ...boxes.map(({ x }) => x)));
  const width = Math.ceil(Math.max(places.width, ...boxes.map((box) => box.x + box.width))) + 16 - left;
  ground.setAttribute('x', left);
  picture.setAttribute('width', width);
  picture.setAttribute('height', height + ROW);
  picture.setAttribute('viewBox', `${left} 0 ${width} ${height + ROW}`);
  return new XMLSerializer().serializeToString(picture);
}
