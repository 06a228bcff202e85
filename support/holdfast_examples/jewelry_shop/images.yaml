# The example's images. Each has a second tag, which JS-H-12 deploys.
- common: [postgres, redis]
- names: [localhost/holdfast/shop:1, localhost/holdfast/shop:blue]
  containerfile: images/shop/Containerfile
  files: {app: app, shop-start: images/shop/shop-start.sh, tick-fresh: images/shop/tick-fresh.sh}
  requirements: requirements/shop.txt
- names: [localhost/holdfast/nginx:1, localhost/holdfast/nginx:blue]
  containerfile: images/nginx/Containerfile
  files: {nginx-start: images/nginx/nginx-start.sh}
