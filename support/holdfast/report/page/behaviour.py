"""The first page's JavaScript: showing the page, its keyboard, and its buttons."""

# Allure changes the URL without a `hashchange` event, so only this page's links and going back show or hide the page.
# The page has a fragment of its own, because Allure replaces an empty one.
_SHOWING = """
if(!location.hash)history.replaceState(null,'','#summary');
const page=document.getElementById('first'),classes=document.documentElement.classList;
const follow=()=>classes.toggle('first',location.hash==='#summary');
addEventListener('hashchange',follow);follow();
document.getElementById('to-first').onclick=()=>classes.add('first');
"""
# Allure's shortcuts listen on the document, and would cancel Ctrl+C, Ctrl+F, Enter and the arrows.
# Keys scroll the page only while it has the focus.
_KEYBOARD = """
addEventListener('keydown',event=>{if(!classes.contains('first'))return;
event.stopPropagation();
if(!page.contains(document.activeElement))page.focus({preventScroll:true})},true);
"""
# `navigator.clipboard` is missing where a CI server offers the report over plain HTTP.
_BUTTONS = """
page.querySelectorAll('[data-target]').forEach(button=>
button.onclick=()=>document.getElementById(button.dataset.target).scrollIntoView());
page.querySelectorAll('pre').forEach(block=>{
const button=Object.assign(document.createElement('button'),{className:'copy',textContent:'Copy'});
button.onclick=()=>{getSelection().selectAllChildren(block);
button.textContent=document.execCommand('copy')?'Copied':'Press Ctrl+C'};
button.onblur=()=>{button.textContent='Copy'};
block.after(button)});
addEventListener('beforeprint',()=>page.querySelectorAll('details').forEach(fold=>fold.open=true));
"""
SCRIPT = f"{{{_SHOWING}{_KEYBOARD}{_BUTTONS}}}"  # a block, so that its names do not meet Allure's
