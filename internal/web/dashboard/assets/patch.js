// Changes a card in place, so that the reader keeps the selection, the focus, what was typed, and what was opened.
// @ts-check
"use strict";

/**
 * Each element as the server has sent it, without what the script or the reader has changed since.
 * @type {WeakMap<Element, Element>}
 */
const served = new WeakMap();

/**
 * Remembers how the server has sent an element. Call it before anything changes the element.
 * @param {Element} card
 */
function rememberCard(card) {
  const copies = /** @type {Element} */ (card.cloneNode(true)).querySelectorAll("*");
  card.querySelectorAll("*").forEach((el, i) => served.set(el, copies[i]));
}

/**
 * Gives a card the content html.
 * @param {Element} card
 * @param {string} html
 */
function patchCard(card, html) {
  const next = document.createElement("template"), focused = document.activeElement;
  next.innerHTML = html;
  patchChildren(card, next.content);
  // An element that has moved has lost the focus.
  if (focused instanceof HTMLElement && focused !== document.activeElement) focused.focus({ preventScroll: true });
}

/**
 * Returns what makes an element the same one after an update. Siblings with equal keys are paired in their order.
 * @param {Element} el
 * @returns {string}
 */
function keyOf(el) {
  if (el.matches("li, tr")) {
    const mark = el.querySelector("[id], a[href], time, th, .name") ?? el;
    return "row " + (el.id || mark.id || mark.getAttribute("href") || mark.getAttribute("datetime") || mark.textContent);
  }
  if (el instanceof HTMLOptionElement) return "option " + el.value;
  return el.tagName + " " + (el.id || el.getAttribute("name") || el.getAttribute("action") || el.classList[0]);
}

/**
 * @param {Element} parent
 * @param {ParentNode} next
 */
function patchChildren(parent, next) {
  /** @type {Map<string, Element[]>} */
  const known = new Map();
  for (const el of parent.children) {
    const key = keyOf(served.get(el) ?? el);
    if (!known.get(key)?.push(el)) known.set(key, [el]);
  }
  let cursor = parent.firstChild;
  /** @param {Node | null} end */
  const removeUntil = end => {
    while (cursor && cursor !== end) {
      const gone = cursor;
      cursor = cursor.nextSibling;
      gone.remove();
    }
  };
  for (const wanted of next.childNodes) {
    if (wanted instanceof Element) {
      const el = known.get(keyOf(wanted))?.shift() ?? /** @type {Element} */ (document.importNode(wanted, false));
      if (el.parentNode === parent) {
        removeUntil(el);
        cursor = el.nextSibling;
      } else {
        parent.insertBefore(el, cursor);
      }
      patchElement(el, wanted);
    } else if (wanted instanceof Text && cursor instanceof Text) {
      patchText(cursor, wanted.data);
      cursor = cursor.nextSibling;
    } else {
      parent.insertBefore(wanted.cloneNode(), cursor);
    }
  }
  removeUntil(null);
}

/**
 * @param {Element} el
 * @param {Element} wanted
 */
function patchElement(el, wanted) {
  if (served.get(el)?.isEqualNode(wanted)) return;
  served.set(el, wanted);
  for (const name of new Set([...el.getAttributeNames(), ...wanted.getAttributeNames()])) {
    const value = wanted.getAttribute(name);
    if (name === "open" || value === el.getAttribute(name)) continue;
    if (value === null) el.removeAttribute(name); else el.setAttribute(name, value);
  }
  patchChildren(el, wanted);
}

/**
 * Replaces only the part of a text that differs, so that a selection in the rest stays.
 * @param {Text} node
 * @param {string} text
 */
function patchText(node, text) {
  const old = node.data, shorter = Math.min(old.length, text.length);
  if (old === text) return;
  let head = 0, tail = 0;
  while (head < shorter && old[head] === text[head]) head++;
  while (head + tail < shorter && old.at(-1 - tail) === text.at(-1 - tail)) tail++;
  node.replaceData(head, old.length - head - tail, text.slice(head, text.length - tail));
}
