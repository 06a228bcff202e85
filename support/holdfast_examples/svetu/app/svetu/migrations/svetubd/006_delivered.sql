-- Seed data: 42 listings of sellers 101 to 120. Listings 1 to 38 are private and for sale, 39 and 40 are private and
-- not for sale, and 41 and 42 belong to shops.
INSERT INTO marketplace_listings
  (user_id, storefront_id, source_type, title, description, price, category_id, status, created_at, updated_at)
SELECT
  101 + n % 20,
  CASE WHEN n > 40 THEN n - 40 END,
  CASE WHEN n > 40 THEN 'b2c' ELSE 'c2c' END,
  (ARRAY['Oak table', 'Winter coat', 'Old atlas', 'City bicycle'])[1 + n % 4] || ' no. ' || n,
  (ARRAY['Hardly used.', 'From a smoke-free home.', 'To be collected in Novi Sad.'])[1 + n % 3],
  n * 150 + (n * 7 % 99 + 1) / 100.0,
  1 + n % 4,
  CASE n WHEN 39 THEN 'draft' WHEN 40 THEN 'sold' ELSE 'active' END,
  moment,
  moment
FROM generate_series(1, 42) AS n, LATERAL (SELECT now() - n * interval '17 hours' AS moment) AS earlier;
-- The first 15 listings get one to three pictures each. The last picture is the main one.
INSERT INTO listing_images (listing_id, url, thumbnail_url, display_order, is_main)
SELECT n, '/pictures/' || n || '-' || place || '.jpg', '/pictures/' || n || '-' || place || '-small.jpg', place, place = n % 3
FROM generate_series(1, 15) AS n, generate_series(0, n % 3) AS place;
INSERT INTO listing_attributes (listing_id, attribute_key, attribute_value)
SELECT n, key, value
FROM generate_series(1, 10) AS n, (VALUES ('colour', 'brown'), ('condition', 'used')) AS known (key, value);
