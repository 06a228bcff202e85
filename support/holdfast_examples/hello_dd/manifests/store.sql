-- The store's database: roles, schemas and catalogue. Run once, on an empty server, by `postgres-alone`.
\getenv inventory_password INVENTORY_PASSWORD
\getenv pricing_password PRICING_PASSWORD
\getenv orders_password ORDERS_PASSWORD
\getenv acceptance_ro_password ACCEPTANCE_RO_PASSWORD
CREATE ROLE inventory LOGIN PASSWORD :'inventory_password';
CREATE ROLE pricing LOGIN PASSWORD :'pricing_password';
CREATE ROLE orders LOGIN PASSWORD :'orders_password';
CREATE ROLE acceptance_ro LOGIN PASSWORD :'acceptance_ro_password' IN ROLE pg_read_all_data;
ALTER ROLE acceptance_ro SET default_transaction_read_only = on;
ALTER ROLE orders SET search_path = jobs;   -- only procrastinate uses table names without a schema

CREATE DATABASE inventory;
\connect inventory
CREATE SCHEMA inventory AUTHORIZATION inventory;
CREATE SCHEMA pricing AUTHORIZATION pricing;
CREATE SCHEMA orders AUTHORIZATION orders;
CREATE SCHEMA jobs AUTHORIZATION orders;

SET ROLE inventory;
CREATE TABLE inventory.products (
  product_id text PRIMARY KEY,
  sku text NOT NULL UNIQUE,
  name text NOT NULL,
  stock_level integer NOT NULL CHECK (stock_level >= 0),
  reserved_stock integer NOT NULL DEFAULT 0 CHECK (reserved_stock BETWEEN 0 AND stock_level),
  updated_at timestamptz NOT NULL DEFAULT now()
);
CREATE TABLE inventory.stock_transactions (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  product_id text NOT NULL REFERENCES inventory.products,
  transaction_type text NOT NULL CHECK (transaction_type IN ('RESERVE', 'RELEASE')),
  quantity integer NOT NULL CHECK (quantity >= 0),
  reference_id text NOT NULL,                -- the order's ID
  correlation_id text,
  created_at timestamptz NOT NULL DEFAULT now(),
  UNIQUE (reference_id, product_id, transaction_type)
);
INSERT INTO inventory.products (product_id, sku, name, stock_level) VALUES
  ('123', 'LAPTOP-001', 'Laptop', 50),
  ('456', 'PHONE-001', 'Phone', 100),
  ('789', 'BOOK-001', 'Book', 200),
  ('101', 'CHAIR-001', 'Chair', 25),
  ('202', 'MONITOR-001', 'Monitor', 75),
  ('303', 'KEYBOARD-001', 'Keyboard', 150),
  ('404', 'DESK-001', 'Desk', 30),
  ('505', 'HEADPHONES-001', 'Headphones', 80);

SET ROLE pricing;
CREATE TABLE pricing.prices (
  product_id text PRIMARY KEY,
  base_price numeric(10, 2) NOT NULL CHECK (base_price > 0),
  currency text NOT NULL
);
INSERT INTO pricing.prices VALUES
  ('123', 1299.99, 'USD'),
  ('456', 999.99, 'USD'),
  ('789', 45.99, 'USD'),
  ('101', 1395.00, 'USD'),
  ('202', 599.99, 'USD'),
  ('303', 89.99, 'USD'),
  ('404', 699.99, 'USD'),
  ('505', 399.99, 'USD');

SET ROLE orders;
CREATE TABLE orders.orders (
  order_id text PRIMARY KEY,
  customer_id text NOT NULL,
  status text NOT NULL CHECK (status IN ('PENDING', 'CONFIRMED', 'REJECTED', 'FAILED')),
  idempotency_key text,
  basket_hash text NOT NULL,
  total numeric(12, 2),
  currency text,
  failure_code text,
  compensated boolean NOT NULL DEFAULT false,   -- whether a rejected or failed order's stock has been released
  correlation_id text NOT NULL,
  request_id text NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now(),
  updated_at timestamptz NOT NULL DEFAULT now()
);
-- The idempotency key of a rejected or failed order may be reused.
CREATE UNIQUE INDEX ON orders.orders (idempotency_key) WHERE status IN ('PENDING', 'CONFIRMED');
-- For the unfinished orders that the worker polls for every 2 s.
CREATE INDEX ON orders.orders (updated_at) WHERE status <> 'CONFIRMED' AND NOT compensated;
CREATE TABLE orders.order_items (
  order_id text NOT NULL REFERENCES orders.orders,
  line integer NOT NULL,
  product_id text NOT NULL,
  quantity integer NOT NULL CHECK (quantity > 0),
  unit_price numeric(10, 2),
  PRIMARY KEY (order_id, line),
  UNIQUE (order_id, product_id)
);
CREATE TABLE orders.report_jobs (
  job_id text PRIMARY KEY,
  report_type text NOT NULL,
  start_date date NOT NULL,
  end_date date NOT NULL,
  status text NOT NULL DEFAULT 'pending' CHECK (status IN ('pending', 'running', 'completed', 'failed')),
  attempts integer NOT NULL DEFAULT 0,
  result jsonb,
  error jsonb,
  correlation_id text NOT NULL,
  request_id text NOT NULL,
  traceparent text,
  created_at timestamptz NOT NULL DEFAULT now(),
  started_at timestamptz,
  finished_at timestamptz
);
