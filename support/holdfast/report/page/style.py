"""The first page's CSS, for wide and narrow screens, light and dark mode, and print."""

# The page overlays Allure's pages, whose CSS resets every element.
_FRAME = """
#first,#to-first{display:none}
#to-first{position:fixed;left:0;bottom:4.5rem;z-index:9;padding:.4rem .8rem;background:#2f6fb5;color:#fff;
border-radius:0 .4rem .4rem 0;font:14px system-ui,sans-serif;text-decoration:none}
html:not(.first) #to-first{display:block}html.first #app{visibility:hidden}
html.first #first{display:block;background:var(--paper);color:var(--ink);font:15px/1.5 system-ui,sans-serif;
--paper:#fff;--shade:#f4f5f7;--ink:#1f242b;--soft:#5b6470;--line:#d9dde2;--good:#1e7a46;--bad:#be2b20;--open:#8f5c00;
--link:#1f5fa8;--tone:var(--soft);overflow-wrap:anywhere}
@media screen{html.first,html.first body{overflow:hidden}
html.first #first{position:fixed;inset:0;z-index:10;overflow:auto}}
@media screen and (prefers-color-scheme:dark){html.first #first{--paper:#1b1e24;--shade:#262a32;--ink:#e7e9ec;
--soft:#a3abb6;--line:#3a404a;--good:#52c78e;--bad:#ff7d73;--open:#eeb54b;--link:#86b9f2;color-scheme:dark}}
#first>div{max-width:74em;margin:0 auto;padding:2.2em 1.6em 4em}
#first *{box-sizing:border-box;print-color-adjust:exact}
"""
_TEXT = """
#first :is(h1,h2,h3,b){font-weight:700}#first p{margin:.3em 0}#first a{color:var(--link)}
#first h1{font-size:1.9em;line-height:1.2;margin:.25em 0 .5em}#first h2{font-size:1.35em;margin:2em 0 .5em}
#first h3{font-size:1.08em;margin:1.3em 0 .3em}#first ul{list-style:disc;margin:.3em 0;padding-left:1.3em}
#first li{margin:.25em 0}#first small,#first .soft{color:var(--soft);font-size:.87em;font-weight:400}
#first small{display:block}#first nav{display:flex;flex-wrap:wrap;gap:.2em 1.5em;margin-top:1em}
#first pre{font:.87em/1.45 ui-monospace,monospace;white-space:pre-wrap;background:var(--shade);margin:.3em 0;
padding:.55em .8em;border:1px solid var(--line);border-radius:.35em;user-select:all}
#first code{font:.9em ui-monospace,monospace}
#first .id{display:inline-block;color:var(--soft);font-size:.85em;font-weight:400}
#first .kept{--tone:var(--good)}#first .broken{--tone:var(--bad)}#first .not-known{--tone:var(--open)}
#first :is(.kept-in-part,.skipped,.not-run){--tone:var(--soft)}
#first .mark{color:var(--tone);font-weight:600;white-space:nowrap}#first .mark i{font-style:normal;font-weight:700}
#first h1>i{color:var(--tone);font-style:normal;margin-right:.3em}
#first .counts{display:grid;grid-template-columns:auto 1fr;gap:.35em 2em;margin:0 0 .8em}
#first .counts dt{font-weight:700}#first dd{margin:0;min-width:0}
#first .counts dd{display:flex;flex-wrap:wrap;gap:0 1.3em}
#first .card{border:1px solid var(--line);border-left:4px solid var(--tone);border-radius:.35em;margin:1em 0;
padding:.7em 1.2em .9em}
#first .card header p{display:flex;flex-wrap:wrap;gap:0 1em;color:var(--soft);font-size:.93em;margin:0}
#first .card h3{margin:.15em 0 .6em}#first .card dl{display:grid;grid-template-columns:6.5em 1fr;gap:.35em 1em;margin:0;
align-items:baseline}
#first .card dt{color:var(--soft)}#first .card dd p{margin:0}
#first .script{border-top:1px solid var(--line);padding:.4em 0;break-inside:avoid}
#first .script :is(p,li){display:grid;grid-template-columns:8.6em 1fr;margin:0;padding:.12em 0;break-inside:avoid}
#first .script code{color:var(--soft);margin-left:.6em}#first .script a{text-decoration:none}
#first .script ol{columns:23em;list-style:none;margin:.3em 0;padding:.5em .8em;font-size:.9em;background:var(--shade)}
"""
_TABLES = """
#first table{border-collapse:collapse;width:100%;table-layout:fixed;margin:.4em 0 1.2em;font-size:.93em}
#first :is(th,td){text-align:left;vertical-align:top;font-weight:400;padding:.5em 1.2em .5em 0;
border-top:1px solid var(--line)}
#first thead th{color:var(--soft);font-size:.9em;font-weight:600;border:0;vertical-align:bottom}
#first .matrix+.matrix{margin-top:2.2em}
#first .matrix thead th+th{width:11%;font-size:.82em;line-height:1.3;color:var(--ink);font-weight:400}
#first .matrix :is(td,thead th+th){text-align:center;padding:.5em .25em;border-left:1px solid var(--line)}
#first .matrix td{vertical-align:middle;font-size:.9em}#first .matrix a{text-decoration:none}
#first .matrix td .mark i{display:block;font-size:1.35em;line-height:1.1}
#first .matrix td:has(.kept){background:color-mix(in srgb,var(--good) 9%,transparent)}
#first .matrix td:has(.broken){background:color-mix(in srgb,var(--bad) 14%,transparent)}
#first .matrix td:has(.not-known){background:color-mix(in srgb,var(--open) 14%,transparent)}
#first .matrix tbody th{vertical-align:middle}#first table p{margin:0 0 .3em}
#first .costs thead th:nth-child(2){width:37%}#first .costs thead th:nth-child(3){width:19%}
#first .costs thead th:nth-child(4){width:15%}#first .costs tr:has(th:empty)>*{border:0;padding-top:0}
#first .costs .mark{margin-left:.4em}
#first .bar{position:relative;height:.65em;margin:.35em 0;background:color-mix(in srgb,var(--line) 55%,transparent)}
#first .bar>*{position:absolute;inset:0 auto 0 0;min-width:2px;background:var(--tone)}#first .most{opacity:.35}
#first .bar u{inset:-.25em auto;margin-left:-1px;background:var(--ink)}
#first .trend{display:block;margin-bottom:.2em;overflow:visible}#first .trend rect{fill:var(--tone)}
#first .trend path{stroke:var(--ink);stroke-width:1.2}
#first .promises thead th:nth-child(2){width:26%}#first .promises thead th:nth-child(3){width:17%}
#first .skips thead th+th{width:45%}#first .facts thead{display:none}#first .facts th{width:16em;color:var(--soft)}
#first .numbers :is(td,thead th+th){text-align:right}#first .numbers thead th:first-child{width:28%}
"""
_NARROW_SCREEN = """
@media screen and (max-width:50rem){#first>div{padding:1.2em 1em 3em}#first h1{font-size:1.6em}
#first :is(.counts,.card dl){grid-template-columns:1fr;gap:0}#first :is(.counts,.card) dd{margin-bottom:.5em}
#first .card{padding:.6em .8em}#first .card dt{font-size:.87em;font-weight:600}
#first table :is(tbody,tr,th,td),#first table{display:block}#first table :is(thead,td:empty,th:empty){display:none}
#first table tr{border-top:1px solid var(--line);padding:.6em 0}#first .costs tr:has(th:empty){border:0;padding-top:0}
#first table[class] tbody :is(th,td){border:0;padding:.15em 0;text-align:left;width:auto}
#first table:not(.skips) tbody th{font-weight:600}
#first table td[data-head]{display:grid;grid-template-columns:3.5em 1fr;gap:.8em;align-items:baseline}
#first .costs td[data-head]{grid-template-columns:8.5em 1fr}
#first td[data-head]::before{content:attr(data-head);color:var(--soft);font-size:.9em}
#first table:is(.matrix,.numbers) td[data-head]{grid-template-columns:1fr auto}
#first table.matrix tbody td{padding:.3em .5em;margin-top:2px;font-size:1em}#first .matrix td::before{color:inherit}
#first .matrix td .mark i{display:inline;font-size:1em}
#first table:is(.facts,.costs) td:nth-child(2){display:block}
#first :is(.facts,.costs) td:nth-child(2)::before{content:none}
#first table td:has(.trend){align-items:start}}
"""
_PRINT = """
@page{margin:15mm 12mm;@bottom-right{content:"Page " counter(page) " of " counter(pages);font:8pt sans-serif;
color:#5b6470}}
@media print{html.first,html.first body{height:auto;min-height:0;overflow:visible;background:#fff;color-scheme:light}
html.first body>:not(#first),html.first #first nav{display:none}html.first #first{font-size:8.5pt}
#first>div{max-width:none;padding:0}#first a{color:inherit;text-decoration:none}
#first :is(tr,.card,.matrix,section:last-child){break-inside:avoid}#first :is(h2,h3,h2+p,thead){break-after:avoid}
#first .costs tr:has(th:empty){break-before:avoid}#first .matrix thead th+th{font-size:.78em}}
"""
STYLE = _FRAME + _TEXT + _TABLES + _NARROW_SCREEN + _PRINT
