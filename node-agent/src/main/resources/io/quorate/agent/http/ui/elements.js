// Whatever an agent says becomes a text node or the value of an attribute. Nothing is ever parsed as markup.

// element('p.soft', {title: 'more'}, 'text', child): children that are false or absent are left out.
function element(kind, ...content) {
  const [name, ...classes] = kind.split('.');
  const made = ['svg', 'path'].includes(name)
    ? document.createElementNS('http://www.w3.org/2000/svg', name) : document.createElement(name);
  made.classList.add(...classes);
  if (content[0]?.constructor === Object) {
    Object.entries(content.shift()).forEach(([key, value]) => made.setAttribute(key, value));
  }
  made.append(...present(content));
  return made;
}

const present = content => content.flat(3).filter(child => child || child === 0);
const byId = id => document.getElementById(id);

// Changes only what differs, so that a button stays under the finger and a selection stays selected.
function show(parent, ...content) {
  const wanted = present(content).map(child => child instanceof Node ? child : document.createTextNode(child));
  wanted.forEach((child, place) => {
    const there = parent.childNodes[place];
    if (!there) parent.append(child);
    else if (there.nodeName !== child.nodeName) there.replaceWith(child);
    else if (child.nodeType === Node.TEXT_NODE) setText(there, child.data);
    else {
      there.getAttributeNames().filter(key => !child.hasAttribute(key)).forEach(key => there.removeAttribute(key));
      child.getAttributeNames().filter(key => there.getAttribute(key) !== child.getAttribute(key))
        .forEach(key => there.setAttribute(key, child.getAttribute(key)));
      show(there, ...child.childNodes);
    }
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

const row = (left, right) => element('div.row', element('span', left), right && element('span', right));
const toned = (tone, text) => element(`span.toned.${tone}`, text);

function command(line, remark) {
  return element('div.command',
    element('span', element('code', line), remark && element('small', remark)),
    element('button', {'data-copy': ''}, 'Copy'));
}

// navigator.clipboard is there with HTTPS only. Where this fails, too, the command stays selected.
function copy(button) {
  getSelection().selectAllChildren(button.parentNode.querySelector('code'));
  setText(button, document.execCommand('copy') ? 'Copied' : 'Selected');
}
